import type { RecordWrite } from "@rollcall/core/store";
import { FrameTrace, type SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";

/** What a ledger stores. */
export interface Values {
  /** The numbers of its writes, oldest first. No number occurs twice in a scenario. */
  entries: number[];
  /** The alarms that it has set and not handled, with their times. */
  pending: Record<string, number>;
}

/** See docs/reference/stored-form.md. */
interface State {
  readonly values?: Partial<Values>;
  readonly attempts?: readonly { readonly name: string; readonly at: number; readonly nextAt: number }[];
}

/** An alarm that is this late at the end is lost, in milliseconds. */
const ALARM_LATE_MS = 60_000;

/** Compares what the actors write and tell with what the store has at that moment. */
export class WriteHistory {
  /** A hash of all writes, with their exact times. */
  readonly writes = new FrameTrace();
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  /** By the collection and the key. */
  readonly #records = new Map<string, Values>();
  /** The name of the actor of each entry. */
  readonly #actors: string[] = [];
  readonly #wasDurable = new Set<number>();
  readonly #isDurable = new Set<number>();
  readonly #seen = new Set<number>();
  /** Entries that a `clear()` has deleted in memory, and those for which that was confirmed. */
  readonly #mayVanish = new Set<number>();
  readonly #cleared = new Set<number>();
  /** By key. An entry and the `clear()` after it can share the next commit, which then has neither. */
  readonly #superseded = new Map<string, number[]>();
  readonly #thrown = new Set<number>();

  constructor(world: MisbehavingWorld, store: SimulatedStore) {
    this.#world = world;
    this.#store = store;
    store.onWrite = (write) => /\/(job|register)$/.test(write.collection) || this.#onWrite(write);
  }

  get confirmed(): number {
    return this.#seen.size;
  }

  newEntry(actor: string): number {
    return this.#actors.push(actor) - 1;
  }

  /** An entry has reached code outside its actor. */
  seen(entry: number | undefined, how: string): void {
    if (entry === undefined) return;
    this.#seen.add(entry);
    if (!this.#wasDurable.has(entry)) this.#world.violate(STORE_RULES.durable, `${how} has ${this.#name(entry)}`);
  }

  /** The method that has written an entry throws in the same turn. */
  thrown(entry: number): void {
    this.#thrown.add(entry);
  }

  clearing(key: string, entries: readonly number[]): void {
    this.#superseded.set(key, [...(this.#superseded.get(key) ?? []), ...entries]);
    for (const entry of entries) this.#mayVanish.add(entry);
  }

  /** The response to a `clear()` has arrived. */
  cleared(entries: readonly number[]): void {
    for (const entry of entries) this.#cleared.add(entry);
    const kept = entries.find((entry) => this.#isDurable.has(entry));
    if (kept !== undefined) this.#world.violate(STORE_RULES.durable, `the store has ${this.#name(kept)} after clear()`);
  }

  checkAtRest(): void {
    const world = this.#world;
    const lost = [...this.#seen].find((entry) => !this.#isDurable.has(entry) && !this.#mayVanish.has(entry));
    if (lost !== undefined) world.violate(STORE_RULES.kept, `the store does not have ${this.#name(lost)}`);
    const back = [...this.#cleared].find((entry) => this.#isDurable.has(entry));
    if (back !== undefined) world.violate(STORE_RULES.kept, `${this.#name(back)} is back after clear()`);
    for (const [id, values] of this.#records) {
      for (const [name, at] of Object.entries(values.pending)) {
        const lateMs = Math.round(world.cluster.clock.wallTime() - at);
        if (lateMs > ALARM_LATE_MS) world.violate(STORE_RULES.alarmKept, `${name} of ${id} is ${lateMs} ms late`);
      }
    }
  }

  #onWrite(write: RecordWrite): void {
    const world = this.#world;
    const id = `${write.collection}/${write.key}`;
    const { alarms = [], state = null } = this.#store.read(write) ?? {};
    this.writes.add(world.now, write.collection, write.key, Buffer.from(JSON.stringify(write)));
    const { attempts = [], values: stored = {} } = JSON.parse(state ?? "{}") as State;
    const values = { entries: stored.entries ?? [], pending: stored.pending ?? {} };
    world.tell(`the store writes ${id}: …${values.entries.slice(-4)} ${JSON.stringify([values.pending, alarms])}`);
    for (const entry of this.#records.get(id)?.entries ?? []) this.#isDurable.delete(entry);
    this.#records.set(id, values);
    for (const entry of this.#superseded.get(write.key) ?? []) this.#wasDurable.add(entry);
    for (const entry of values.entries) {
      this.#isDurable.add(entry);
      this.#wasDurable.add(entry);
      if (this.#thrown.has(entry)) world.violate(STORE_RULES.undone, `the store has ${this.#name(entry)}`);
    }
    for (const [name, at] of Object.entries(values.pending)) {
      const listedAt = attempts.find((tried) => tried.name === name && tried.at === at)?.nextAt ?? at;
      if (alarms.some((alarm) => alarm.name === name && alarm.at === listedAt)) continue;
      world.violate(STORE_RULES.alarmKept, `${id} has set ${name} and not handled it, but the store does not have it`);
    }
  }

  #name(entry: number): string {
    return `entry ${entry} of ${this.#actors[entry]}`;
  }
}
