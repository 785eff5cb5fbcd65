import type { Store } from "@rollcall/core/store";
import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";

/** The one store object of each node. */
export class StoreConnections {
  /** Called once, when a node has sent its next renewal. */
  readonly onRenewal = new Map<MisbehavingNode, () => void>();
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  readonly #hasPeek: boolean;
  readonly #stores = new Map<MisbehavingNode, Store>();

  constructor(world: MisbehavingWorld, store: SimulatedStore, hasPeek: boolean) {
    this.#world = world;
    this.#store = store;
    this.#hasPeek = hasPeek;
  }

  of(node: MisbehavingNode): Store {
    if (!this.#stores.has(node)) this.#stores.set(node, this.#connect(node));
    return this.#stores.get(node) as Store;
  }

  #connect(node: MisbehavingNode): Store {
    const { peek, read, ...store } = this.#store.connect(this.#world.cluster.clockOf(node.system), node.host);
    const commit: Store["commit"] = (writes, request) => {
      const committing = store.commit(writes, request);
      if (writes[0]?.collection.endsWith("/tenures")) {
        this.onRenewal.get(node)?.();
        this.onRenewal.delete(node);
      }
      return committing;
    };
    return { ...store, commit, ...(this.#hasPeek && peek && read && { peek, read }) };
  }
}
