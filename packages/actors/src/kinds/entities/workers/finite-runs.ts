import { DeadlineTimer } from "@rollcall/core";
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
  #withdraw: (() => void) | undefined;

  constructor(services: ActorServices, type: string, declared: boolean | undefined) {
    this.#services = services;
    this.#key = `${hostsKey(type)}/finishes`;
    this.#declared = declared;
    this.#timer = new DeadlineTimer(services.node.clock, () => {
      this.#withdraw?.();
      this.#withdraw = undefined;
    });
    services.onStop(() => this.#timer.stop());
  }

  willFinish(ageMs: number): boolean {
    return this.#declared ?? (ageMs < GUESS_MS && this.#services.advertised(this.#key).size > 0);
  }

  finished(): void {
    if (this.#declared !== undefined) return;
    this.#withdraw ??= this.#services.advertise(this.#key, "yes");
    this.#timer.ringAt(this.#services.node.clock.now() + GUESS_MS);
  }
}
