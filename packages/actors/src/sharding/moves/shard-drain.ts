import { Waits } from "@rollcall/membership/internal";
import { type ActorServices, stayEnds } from "../../kernel/index.js";

/**
 * How often a node that wants to leave checks whether its shards can move, in milliseconds. It has to poll, because no
 * event reports that the last other host has withdrawn.
 */
const CHECK_MS = 500;

declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly shardDrain: ShardDrain;
  }
}

/**
 * Delays the leave of a node until its shards can move, so that the node stays `up` and serves them meanwhile. Callers
 * would otherwise turn to the next owners, which could not start the shards yet.
 */
export class ShardDrain {
  /** The time at which the node stops waiting, and stops its shards although they cannot move. */
  givesUpAt = Infinity;
  /**
   * What the node waits for before it begins to leave: one function for singletons and one for entities. Each returns
   * true if its shards can move now, or waiting would not help.
   */
  readonly conditions = new Set<() => boolean>();
  /**
   * Lets {@link ready} wait for the `conditions` before the leave begins. It polls them anyway, so `waits.check()` only
   * ends the wait sooner when a condition may have become true.
   */
  readonly waits: Waits;
  readonly #node: ActorServices["node"];

  constructor({ node }: ActorServices) {
    this.#node = node;
    this.waits = new Waits(node.clock);
  }

  /** Resolves when the node may begin to leave: each of the `conditions` has been true once, or the time is up. */
  async ready(deadline: number): Promise<void> {
    const { backend, clock, logger } = this.#node;
    const start = clock.now();
    this.givesUpAt = stayEnds({ start, deadline }, backend !== undefined);
    const withinMs = Math.round(this.givesUpAt - start);
    const open = new Set(this.conditions);
    const isReady = () => {
      for (const condition of open) if (condition()) open.delete(condition);
      return open.size === 0;
    };
    for (let checks = 0; !isReady(); checks++) {
      const leftMs = this.givesUpAt - clock.now();
      if (leftMs <= 0) {
        logger.warn({ withinMs }, "this node leaves although its singletons and entities cannot move yet");
        return;
      }
      if (checks === 1) logger.info({ withinMs }, "this node leaves when all members respond, or are down");
      await this.waits.holds(isReady, Math.min(CHECK_MS, leftMs));
    }
  }
}
