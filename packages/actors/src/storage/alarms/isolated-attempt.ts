import type { Clock } from "@rollcall/core";

/**
 * The last attempts of alarms that were interrupted by crashes run one at a time on a node. This is how long one actor
 * may keep that turn, in milliseconds. It limits how long a handler that hangs delays the last attempts of other
 * actors.
 */
const TURN_MS = 60_000;

/**
 * Lets only one actor of a node at a time make the last attempt of an alarm that a crash has interrupted before.
 * Otherwise one handler that crashes the process would also use up the last attempts of the alarms that run beside it,
 * and get those alarms deleted.
 */
export class IsolatedAttempt {
  readonly #clock: Clock;
  #actor: string | undefined;
  #until = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Asks to be the only actor of this node that makes the last attempt of an interrupted alarm now.
   *
   * @returns false if another actor has the turn
   */
  take(actor: string): boolean {
    if (this.#actor !== actor && this.#clock.now() < this.#until) return false;
    this.#actor = actor;
    this.#until = this.#clock.now() + TURN_MS;
    return true;
  }

  /**
   * Ends an actor's turn, so that another actor can make its last attempt. Called when the delivery of the alarm has
   * ended, with or without success.
   */
  release(actor: string): void {
    if (this.#actor === actor) this.#until = -Infinity;
  }
}
