import { Waits } from "@rollcall/membership/internal";
import { type ActorServices, stayEnds } from "../../kernel/index.js";

/** How often the conditions are polled, in milliseconds. No event reports that the last other host has withdrawn. */
const CHECK_MS = 500;

/** @internal */
declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly shardDrain: ShardDrain;
  }
}

/** Keeps a node that has to leave `up` until its shards can move. Callers would otherwise turn to the next owners. */
export class ShardDrain {
  /** When the shards stop although they cannot move. */
  givesUpAt = Infinity;
  /** For singletons and for entities: whether they have no reason to stay. */
  readonly conditions = new Set<() => boolean>();
  /** Must be checked when a condition may have become true. */
  readonly waits: Waits;
  readonly #node: ActorServices["node"];

  constructor({ node }: ActorServices) {
    this.#node = node;
    this.waits = new Waits(node.clock);
  }

  /** Resolves when each condition has been true, or the time is up. */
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
