import type { Clock } from "@rollcall/core";
import { DeadlineTimer, PauseDetector, wallTime } from "@rollcall/core/internal";
import type { Logger } from "../logging/logger.js";

/** A timer that is this late shows a block, in milliseconds. */
const BLOCK_MS = 500;
/** A shorter gap between two blocks may be too short for a few round trips, in milliseconds. */
const GAP_MS = 100;
/** The node is starved when two or more blocks without such a gap have lasted this long, in milliseconds. */
const STARVED_MS = 3_000;
/** The loop is calm when its timers are late for less than this share of the time, or have been on time for so long. */
const CALM = { share: 0.2, afterMs: 10_000 };
/** Two late timers within this time show that the loop lags, for the same time. In milliseconds. */
const LAG_MS = 5_000;
/** So many blocks within this time cause a warning. */
const WARNING = { blocks: 3, withinMs: 60_000, everyMs: 600_000 };

/** `blocked`: a block has just ended. `starved`: blocks have followed each other for seconds, with hardly a gap. */
export type LoopState = "free" | "blocked" | "starved";

/**
 * Tells from the late timers of a node that its event loop is blocked again and again. It has no timer at rest.
 *
 * A node needs time between two blocks for its own work and a few round trips: 30 ms in a cluster of two, and more with
 * more members or on a loaded machine. With less, and with a strategy that keeps one side:
 *
 * - Blocks of up to a second: stored actors continue or move to other hosts, and some writes time out.
 * - Blocks of up to 4 s: stored actors move after four to six blocks. Other actors may restart once, and then continue.
 * - Longer blocks: singletons and entities are suspended, and their calls fail.
 *
 * A scheduled job may itself be the batch. So during its run, it moves only if the node cannot renew its tenure.
 */
export class LoopWatch {
  readonly #listeners: ((blockedMs: number) => void)[] = [];
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #pauses = new PauseDetector(GAP_MS);
  readonly #gap: DeadlineTimer;
  #state: LoopState = "free";
  #since = 0;
  #calmAt = -Infinity;
  #lateAt = -Infinity;
  #lagsUntil = -Infinity;
  /** When the last few blocks have ended. */
  #ends: number[] = [];
  #longest = { ms: 0, endedAt: -Infinity };
  #warnedAt = -Infinity;

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock;
    this.#logger = logger;
    this.#gap = new DeadlineTimer(clock, (_, dueAt) => {
      if (!this.#check(dueAt)) this.#state = "free";
    });
  }

  /** A clock whose timers reveal blocks. */
  watchedClock(): Clock {
    const clock = this.#clock;
    return {
      now: () => clock.now(),
      wallTime: () => wallTime(clock),
      schedule: (delayMs, act) => {
        const dueAt = clock.now() + delayMs;
        return clock.schedule(delayMs, () => {
          this.#check(dueAt);
          act();
        });
      },
    };
  }

  state(): LoopState {
    this.#check(this.#gap.at);
    return this.#state;
  }

  isCalm(): boolean {
    return this.state() === "free" && this.#calmAt <= this.#clock.now();
  }

  /** Whether several timers have been late recently, even if only by a slow turn. */
  lags(): boolean {
    return this.#clock.now() < this.#lagsUntil;
  }

  /** For the log line of a node that was removed. Undefined unless a recent block can be the reason. */
  describeLongBlock(): string | undefined {
    const ms = Math.round(this.#longestRecentMs(this.#clock.now()));
    const advice = "Do synchronous work, such as migrations, before ClusterSystem.start or in a worker thread";
    return ms < STARVED_MS ? undefined : `this process was blocked or paused for ${ms} ms. ${advice}`;
  }

  /** Calls `listener` after each block. */
  onBlock(listener: (blockedMs: number) => void): void {
    this.#listeners.push(listener);
  }

  stop(): void {
    this.#gap.stop();
  }

  #longestRecentMs(now: number): number {
    return now < this.#longest.endedAt + WARNING.withinMs ? this.#longest.ms : 0;
  }

  /** @returns whether a block or a slow turn has ended that was not known yet */
  #check(dueAt: number): boolean {
    const now = this.#clock.now();
    const blockedMs = this.#pauses.check(now, dueAt);
    if (blockedMs === 0) return false;
    if (now - blockedMs < this.#lateAt + LAG_MS) this.#lagsUntil = now + LAG_MS;
    this.#lateAt = now;
    const calmAt = Math.max(this.#calmAt, now - blockedMs) + blockedMs / CALM.share;
    this.#calmAt = Math.min(calmAt, now + CALM.afterMs);
    this.#gap.ringAt(now + GAP_MS);
    // A slow turn is no block, but it is no gap between two blocks either.
    if (blockedMs <= BLOCK_MS) return true;
    const isFirst = this.#state === "free";
    if (isFirst) this.#since = now - blockedMs;
    this.#state = isFirst || now < this.#since + STARVED_MS ? "blocked" : "starved";
    if (blockedMs > this.#longestRecentMs(now)) this.#longest = { ms: blockedMs, endedAt: now };
    this.#warnIfRepeated(now, blockedMs);
    for (const listener of this.#listeners) listener(blockedMs);
    return true;
  }

  #warnIfRepeated(now: number, blockedMs: number): void {
    this.#ends = [...this.#ends.filter((at) => now - at < WARNING.withinMs), now].slice(-WARNING.blocks);
    if (this.#ends.length < WARNING.blocks || now < this.#warnedAt + WARNING.everyMs) return;
    this.#warnedAt = now;
    const advice = "Move synchronous work to a worker thread or split it into short steps, and check the CPU limit";
    this.#logger.warn(
      { blockedMs: Math.round(blockedMs) },
      `the event loop of this node is blocked again and again, so calls are slow or time out. ${advice}`,
    );
  }
}
