import type { Clock } from "../../runtime/clock.js";
import { FailureRate } from "./failure-rate.js";

/** A pause grows if the trouble returns soon: it may have ended only because the zone got fewer calls. */
const PAUSE_MS = { first: 10_000, factor: 4, longest: 300_000 };
/** A zone is slow if about its last `calls` have taken `plusMs` longer than the times elsewhere explain. */
const SLOW = { calls: 8, jitters: 3, plusMs: 100 };

/** The recent calls to other zones. */
class Elsewhere {
  readonly failures = new FailureRate("others");
  #meanMs = 0;
  /** The mean difference between two calls in a row. */
  #jitterMs = 0;
  #lastMs: number | undefined;

  /** 0 without calls, so a client with long calls tries the other zones. */
  get usualMs(): number {
    return this.#meanMs + Math.min(this.#meanMs, SLOW.jitters * this.#jitterMs);
  }

  took(ms: number): void {
    this.#meanMs += this.#lastMs === undefined ? ms : (ms - this.#meanMs) / SLOW.calls;
    this.#jitterMs += (Math.abs(ms - (this.#lastMs ?? ms)) - this.#jitterMs) / SLOW.calls;
    this.#lastMs = ms;
  }
}

/** Pauses the preference for the client's zone while that fails more often than the others, or is slower. */
export class ZonePreference {
  readonly #failures = new FailureRate("own");
  #meanMs = 0;
  #far = new Elsewhere();
  #farExpiresAt = Infinity;
  #pauseMs = 0;
  #pausedUntil = -Infinity;
  #isPaused = false;

  isPaused(clock: Clock): boolean {
    this.#isPaused &&= clock.now() < this.#pausedUntil;
    return this.#isPaused;
  }

  ended(isNear: boolean, hasFailed: boolean, clock: Clock): void {
    if (isNear) this.#failures.add(1, Number(hasFailed));
    else this.#elsewhere(clock, true).failures.add(1, Number(hasFailed));
    if (isNear && hasFailed && this.#failures.isOutlier(this.#elsewhere(clock).failures)) this.#pause(clock.now());
  }

  took(isNear: boolean, ms: number, clock: Clock): void {
    if (isNear) this.#meanMs += (ms - this.#meanMs) / SLOW.calls;
    else this.#elsewhere(clock, true).took(ms);
    const excessMs = this.#meanMs - SLOW.plusMs;
    if (excessMs > 0 && excessMs > this.#elsewhere(clock).usualMs) this.#pause(clock.now());
  }

  /** Forgets old failures and times of the other zones, which would otherwise hide a fault of this zone for ever. */
  #elsewhere(clock: Clock, hasNews = false): Elsewhere {
    const now = clock.now();
    if (now >= this.#farExpiresAt) this.#far = new Elsewhere();
    if (hasNews) this.#farExpiresAt = now + PAUSE_MS.longest;
    return this.#far;
  }

  #pause(now: number): void {
    const { factor, first, longest } = PAUSE_MS;
    if (now >= this.#pausedUntil) {
      this.#pauseMs = now < this.#pausedUntil + first ? Math.min(longest, factor * this.#pauseMs) : first;
      this.#pausedUntil = now + this.#pauseMs;
    } else this.#pausedUntil = Math.max(this.#pausedUntil, now + first);
    this.#isPaused = true;
  }
}
