import { type Clock, DiscoveryError, sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";

async function refuse(clock: Clock): Promise<never> {
  await sleep(clock, 2);
  const error = new DiscoveryError("UNAVAILABLE", "simulated: the database is read-only.", { adapter: "simulated" });
  throw Object.assign(error, { isReadOnly: true });
}

/** The one store object of each node. */
export class StoreConnections {
  /** Called once, when the process with this clock has sent its next renewal. */
  readonly onRenewal = new Map<Clock, () => void>();
  /** Set while the store refuses all claims and commits, as a database with a full disk does. */
  readOnlySince: number | undefined;
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  readonly #hasPeek: boolean;
  readonly #stores = new Map<MisbehavingNode, Store>();

  constructor(world: MisbehavingWorld, store: SimulatedStore, hasPeek: boolean) {
    this.#world = world;
    this.#store = store;
    this.#hasPeek = hasPeek;
    // The backend of a simulated node gets its store from this method.
    Object.assign(world.cluster.store, { connect: (clock: Clock, host: string) => this.#connect(clock, host) });
  }

  of(node: MisbehavingNode): Store {
    if (!this.#stores.has(node))
      this.#stores.set(node, this.#connect(this.#world.cluster.clockOf(node.system), node.host));
    return this.#stores.get(node) as Store;
  }

  #connect(clock: Clock, host: string): Store {
    const { peek, read, ...store } = this.#store.connect(clock, host);
    const claim: Store["claim"] = (ids, request) =>
      this.readOnlySince === undefined ? store.claim(ids, request) : refuse(clock);
    const commit: Store["commit"] = (writes, request) => {
      if (this.readOnlySince !== undefined) return refuse(clock);
      const committing = store.commit(writes, request);
      if (writes[0]?.collection.endsWith("/tenures")) {
        this.onRenewal.get(clock)?.();
        this.onRenewal.delete(clock);
      }
      return committing;
    };
    return { ...store, claim, commit, ...(this.#hasPeek && peek && read && { peek, read }) };
  }
}
