import type { Store } from "@rollcall/core/store";
import { pause } from "../../lease/context/context.js";
import { type Group, groupOf } from "../../runner.js";
import { fail, outcome, showError, timeOut, within } from "../../verdict.js";
import type { StoreBackend, StoreCapability, StoreDoor, StoreTiming, TestedStore } from "./harness.js";
import { keysOf } from "./records.js";

/** Time between two attempts to reach the database, in milliseconds. */
const AGAIN_MS = 100;

/** The fixture of one case, with the stores to clean up after it. */
export class StoreContext {
  readonly backend: StoreBackend;
  readonly timing: StoreTiming;
  readonly #created = new Set<TestedStore>();

  constructor(backend: StoreBackend, timing: StoreTiming) {
    this.backend = backend;
    this.timing = timing;
  }

  /** Creates a store under test, as another node would have it. */
  async create(): Promise<Store> {
    return (await this.#create()).store;
  }

  /** Creates the stores of two nodes. Both are connected, so that their next requests can race. */
  async createTwo(): Promise<readonly [Store, Store]> {
    const stores = await Promise.all([this.create(), this.create()]);
    await Promise.all(stores.map((store) => keysOf(store)));
    return stores;
  }

  /** Creates a store with its door. */
  async createWithDoor(): Promise<{ readonly store: Store; readonly door: StoreDoor }> {
    const { store, door } = await this.#create();
    if (door === undefined) return fail("create() returned no door: add it, or give the reason in without.door.");
    return { store, door };
  }

  /** Why a case cannot run, for the capabilities that a harness need not declare. Undefined if it can. */
  async lack(need: StoreCapability): Promise<string | undefined> {
    if (need === "door" || need === "restart" || need === "handles") return undefined;
    if (need === "snapshot") return await this.#lackOfSnapshots();
    if (need === "dueOfAll" || need === "peek" || need === "read" || need === "collections") {
      return typeof (await this.create())[need] === "function" ? undefined : `the store has no ${need}()`;
    }
    return typeof this.backend[need] === "function" ? undefined : `the fixture has no ${need}()`;
  }

  async restart(): Promise<void> {
    if (!this.backend.restart) fail("the fixture has no restart(): add it, or give the reason in without.restart.");
    await this.backend.restart();
  }

  /** Waits until a store works again after an outage. */
  async recovered(store: Store): Promise<void> {
    const { settleMs } = this.timing;
    const until = performance.now() + settleMs;
    let last = "no response";
    while (performance.now() < until) {
      const result = await outcome(keysOf(store), settleMs);
      if (result.state === "fulfilled") return;
      if (result.state === "rejected") last = showError(result.reason);
      await pause(AGAIN_MS);
    }
    timeOut(`the store still fails ${settleMs} ms after the outage (${last}): replace broken connections.`);
  }

  async close(): Promise<void> {
    for (const { store, door } of this.#created) {
      await door?.open();
      await outcome(Promise.resolve(store[Symbol.asyncDispose]?.()), this.timing.settleMs);
      await door?.[Symbol.asyncDispose]?.();
    }
    await this.backend.dispose?.();
  }

  async #lackOfSnapshots(): Promise<string | undefined> {
    const store = await this.create();
    if (typeof store.snapshot !== "function") return "the store has no snapshot()";
    // A snapshot need not create the tables.
    await keysOf(store);
    await using snapshot = await within(store.snapshot(), this.timing.settleMs, "snapshot did not resolve");
    return snapshot === undefined ? "the server has no snapshots" : undefined;
  }

  async #create(): Promise<TestedStore> {
    const creating = Promise.resolve(this.backend.create());
    const tested = await within(creating, this.timing.settleMs, "create() did not resolve");
    this.#created.add(tested);
    return tested;
  }
}

export interface StoreGroup extends Group<StoreCapability, StoreContext> {}
export const group = groupOf<StoreCapability, StoreContext>;
