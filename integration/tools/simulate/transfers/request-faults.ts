import type { RecordId, Store } from "@rollcall/core/store";
import type { SimulatedStore } from "@rollcall/testkit";
import type { MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { between } from "../misbehaving/plan.ts";
import { WALLETS } from "./wallet.ts";

/** The shares of the commits of wallets that are slow, and that meet a claim of another process. */
const SHARE = { slow: 0.1, fenced: 0.03 };
/** Enough for the keys of a node to move, and for their next owner to trim and sweep. In milliseconds. */
const LATE_MS = 40_000;

export type PageRequest = "claim" | "commit";

interface Hold {
  readonly request: PageRequest;
  readonly ended: Promise<void>;
  victim?: MisbehavingNode;
}

/** Faults of single requests. They hit the moments between two commits, which a fault of a whole node rarely does. */
export class RequestFaults {
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  #hold: Hold | undefined;

  constructor(world: MisbehavingWorld, store: SimulatedStore) {
    this.#world = world;
    this.#store = store;
  }

  wrap(node: MisbehavingNode, store: Store): Store {
    return {
      ...store,
      claim: async (ids, request) => {
        await this.#held(node, "claim", ids);
        return await store.claim(ids, request);
      },
      commit: async (writes, request) => {
        await this.#held(node, "commit", writes);
        await this.#disturb(node, writes);
        return await store.commit(writes, request);
      },
    };
  }

  /** The next node that writes a page loses the store. Its request arrives when the next owner has deleted the page. */
  async delayPages(request: PageRequest): Promise<void> {
    const { clock } = this.#world.cluster;
    const { promise: ended, resolve } = Promise.withResolvers<void>();
    this.#world.tell(`step: late ${request} of a page`);
    this.#hold = { request, ended };
    await clock.advance(LATE_MS);
    this.#hold = undefined;
    this.#store.recover();
    resolve();
    await clock.advance(2_000);
  }

  async #held(node: MisbehavingNode, request: PageRequest, ids: readonly RecordId[]): Promise<void> {
    const hold = this.#hold;
    const isNewPage = (id: RecordId) => id.collection.endsWith("~pages") && !this.#store.read(id)?.state;
    if (hold?.request !== request) return;
    if (hold.victim === undefined && ids.some(isNewPage)) {
      this.#world.tell(`${node.host} loses the store`);
      this.#store.cutOff([node.host]);
      hold.victim = node;
    }
    if (hold.victim === node && ids.some(({ collection }) => collection.endsWith("~pages"))) await hold.ended;
  }

  async #disturb(node: MisbehavingNode, ids: readonly RecordId[]): Promise<void> {
    const world = this.#world;
    const wallet = ids.find(({ key }) => WALLETS.includes(key));
    if (wallet === undefined || world.isOver) return;
    if (world.blockNext.delete(node)) await world.pause(node, between(world.random, 1_000, 20_000));
    const isFenced = world.random() < SHARE.fenced;
    // The claim fails if the store does.
    if (isFenced)
      this.#store
        .connect()
        .claim([wallet])
        .catch(() => {});
    if (isFenced || world.random() < SHARE.slow) await world.sleep(node, between(world.random, 30, 200));
  }
}
