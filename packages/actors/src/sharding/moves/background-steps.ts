import { sleep } from "@rollcall/core";
import { detached, Queue } from "@rollcall/core/internal";
import type { ActorServices } from "../../kernel/index.js";

/**
 * Limits the pause that background steps make while the node is late in renewing its lease with the store (its tenure).
 * The pause lasts at most `mostMs`, and at most `share` of the time that is left for the handover of a shutdown. Every
 * `checkMs`, the node checks whether the lease has been renewed.
 */
const LATE = { mostMs: 2_000, share: 0.1, checkMs: 20 };

type Host = object & { readonly storage?: { readonly isTenureLate?: boolean } | undefined };

type Step = readonly [Host, act: () => void];

declare module "../../kernel/index.js" {
  interface SharedServices {
    readonly backgroundSteps: BackgroundSteps;
  }
}

/**
 * Runs the steps that no call waits for, such as the stop of a shard that moves, one at a time. The actors of a node
 * start and stop in one queue, and only one such step is in that queue at a time. So a call waits for the actors of one
 * step, and not for thousands.
 */
export class BackgroundSteps {
  readonly #services: ActorServices;
  readonly #steps = new Queue<Step>();
  #isRunning = false;

  constructor(services: ActorServices) {
    this.#services = services;
  }

  add(host: Host, act: () => void): void {
    this.#steps.push([host, act]);
    if (!this.#isRunning) void detached(() => this.#run());
  }

  async #run(): Promise<void> {
    const { handover, node } = this.#services;
    const { clock, logger, turns } = node;
    let waitsUntil: number | undefined;
    this.#isRunning = true;
    while (this.#steps.length > 0) {
      const [host, act] = this.#steps.shift() as Step;
      await turns.step();
      // Wait while the renewal of this node's lease with the store (its tenure) is late. Stored actors cannot finish
      // their stops meanwhile, so the stops would pile up, and then block the event loop by ending all at once.
      while (host.storage?.isTenureLate) {
        waitsUntil ??= clock.now() + Math.min(LATE.mostMs, LATE.share * (handover.deadline - clock.now()));
        if (clock.now() >= waitsUntil) break;
        await sleep(clock, LATE.checkMs);
        if (!host.storage?.isTenureLate) waitsUntil = undefined;
      }
      try {
        act();
      } catch (err) {
        logger.error({ err }, "a step in the background has failed");
      }
    }
    this.#isRunning = false;
  }
}
