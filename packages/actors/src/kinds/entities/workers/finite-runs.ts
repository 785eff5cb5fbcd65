import { DeadlineTimer } from "@rollcall/core/internal";
import type { ActorServices } from "../../../kernel/index.js";
import { hostsKey } from "../../../sharding/index.js";

/** How long a finished worker speaks for its type, and the age from which a run counts as endless. In milliseconds. */
const GUESS_MS = 600_000;

/**
 * Tells the runs that will finish from endless runs. Without the option `finishes`, that is a guess from the workers that
 * have finished lately on any host. The guess expires, because a type of endless workers may finish one now and then.
 */
export class FiniteRuns {
  readonly #services: ActorServices;
  readonly #key: string;
  readonly #declared: boolean | undefined;
  readonly #timer: DeadlineTimer;
  /** Set while this node advertises the guess. They withdraw the tag, and remove the listener for the node's stop. */
  #endings: readonly (() => void)[] | undefined;

  constructor(services: ActorServices, type: string, declared: boolean | undefined) {
    this.#services = services;
    this.#key = `${hostsKey(type)}/finishes`;
    this.#declared = declared;
    this.#timer = new DeadlineTimer(services.node.clock, () => {
      for (const end of this.#endings ?? []) end();
      this.#endings = undefined;
    });
  }

  willFinish(ageMs: number): boolean {
    return this.#declared ?? (ageMs < GUESS_MS && this.#services.advertised(this.#key).size > 0);
  }

  finished(): void {
    if (this.#declared !== undefined) return;
    this.#endings ??= [this.#services.advertise(this.#key, "yes"), this.#services.onStop(() => this.#timer.stop())];
    this.#timer.ringAt(this.#services.node.clock.now() + GUESS_MS);
  }
}
