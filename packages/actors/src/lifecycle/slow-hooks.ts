import { Alarm, type Clock } from "@rollcall/core";
import type { ActorCell } from "./actor-cell.js";

/** Time after which a hook that still runs is reported, in milliseconds. */
const SLOW_MS = 30_000;

/** Finds hooks that do not end. No caller waits for a hook, so no time-out would name it. */
export class SlowHooks {
  readonly #clock: Clock;
  /** When to report each actor, earliest first. */
  readonly #running = new Map<ActorCell, number>();
  readonly #alarm: Alarm;

  /** @param onSlow is called once for each run of a hook */
  constructor(clock: Clock, onSlow: (cell: ActorCell, afterMs: number) => void) {
    this.#clock = clock;
    this.#alarm = new Alarm(clock, (now) => {
      for (const [cell, at] of this.#running) {
        if (at > now) return this.#alarm.ringAt(at);
        this.#running.delete(cell);
        onSlow(cell, SLOW_MS);
      }
    });
  }

  began(cell: ActorCell): void {
    const at = this.#clock.now() + SLOW_MS;
    this.#running.set(cell, at);
    this.#alarm.ringBy(at);
  }

  ended(cell: ActorCell): void {
    this.#running.delete(cell);
  }

  stop(): void {
    this.#alarm.stop();
  }
}
