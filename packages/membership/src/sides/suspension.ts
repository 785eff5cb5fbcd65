import type { DowningStrategy } from "../settings/downing-strategy.js";
import type { Arbiter } from "./arbiter.js";
import { counts, type MissingMembers } from "./missing-members.js";
import { leaseTimes, type SideTimes } from "./side-times.js";

/**
 * What a node does with its singletons, entities and jobs. `running`: as usual. `holding`: it begins no call, alarm or
 * run. `stopping`: it stops the instances and keeps their states. `stopped`: it gives up those that have not stopped.
 */
export type OwnedWork = "running" | "holding" | "stopping" | "stopped";

export interface SuspensionContext {
  readonly strategy: DowningStrategy;
  readonly missing: MissingMembers;
  readonly times: SideTimes;
  /** Whether the strategy would down this node if the missing members stayed away. */
  readonly wouldLose: (now: number) => boolean;
  /** Whether this node holds the lease of the strategy. */
  readonly holdsLease: () => boolean;
  readonly arbiter?: () => Arbiter | undefined;
}

/** The default of `DowningStrategy.decidesWithinMs`. */
export const DECIDES_WITHIN_MS = 3_000;

/**
 * Suspends what a node owns while it is not sure of being on the side that can win.
 *
 * - With a strategy that counts members: at once, if the strategy would down the node without the missing members.
 * - With a lease: at once, if more members are silent than respond. Otherwise after 12 s without a decision, or after
 *   3 s in a cluster of two. Members whose process has ended suspend no node.
 *
 * The times follow the failure detector: with `wan`, they are three times as long.
 */
export class Suspension {
  work: OwnedWork = "running";
  /** When the node was suspended. */
  since: number | undefined;
  /** When {@link review} has to be called without a change. */
  nextAt = Infinity;
  readonly #context: SuspensionContext;
  #version = -1;
  #heldLease = false;
  #stopAt = Infinity;
  #warnedUntil = -Infinity;

  constructor(context: SuspensionContext) {
    this.#context = context;
  }

  /** This side has won by a lease and lost it since, so the other side may get it. Counts for a time. */
  warn(until: number): void {
    this.#warnedUntil = until;
    this.#version = -1;
  }

  /** The cluster record may have changed. */
  reconsider(): void {
    this.#version = -1;
  }

  review(now: number): void {
    const { holdsLease, missing, strategy, times } = this.#context;
    if (!strategy.keepsOneSide) return;
    if (missing.version === this.#version && holdsLease() === this.#heldLease && now < this.nextAt) return;
    this.#version = missing.version;
    this.#heldLease = holdsLease();
    const isWarned = now < this.#warnedUntil;
    const arbiter = this.#context.arbiter?.();
    // Also while leases decide: only a read shows that the record has not taken over from them.
    const unconfirmedAt = arbiter?.doubtsAt(now) ?? Infinity;
    const doubtsAt = Math.min(unconfirmedAt, isWarned ? now : arbiter?.decides ? Infinity : this.#doubtsAt(now));
    if (now < doubtsAt) {
      this.work = "running";
      this.since = undefined;
      this.nextAt = doubtsAt;
      return;
    }
    if (this.since === undefined) {
      this.since = now;
      // After a long pause, the other side may have started the instances already.
      const pausedAt = Math.min(...[...missing].map(([, { isAfterPause, since }]) => (isAfterPause ? since : now)));
      // Count from when this review was due, so that a blocked event loop does not postpone the stop.
      const dueAt = Math.min(now, this.nextAt, pausedAt + times.noticeMs);
      this.#stopAt = Math.max(now + times.stopMs, dueAt + times.holdMs);
    }
    const byRecord = now >= unconfirmedAt ? arbiter?.times : undefined;
    if (byRecord !== undefined) this.#stopAt = Math.min(this.#stopAt, now + byRecord.holdMs);
    const stoppedAt = this.#stopAt + (byRecord ?? times).stopMs;
    this.work = now < this.#stopAt ? "holding" : now < stoppedAt ? "stopping" : "stopped";
    this.nextAt = Math.min(...[this.#stopAt, stoppedAt, this.#warnedUntil, unconfirmedAt].filter((at) => at > now));
  }

  /** From when the node is suspended, unless something changes. */
  #doubtsAt(now: number): number {
    const { missing, strategy, times, wouldLose } = this.#context;
    const counted = [...missing].filter(([member]) => counts(member));
    if (counted.length === 0) return Infinity;
    if (strategy.lease === undefined) return wouldLose(now) ? now : Infinity;
    // A node that stood still may have been downed by members that have been replaced since.
    const rivals = counted.filter(([{ node }, { isAfterPause }]) => isAfterPause || !missing.hasEnded(node.id));
    const sides = missing.count();
    if (this.#heldLease && sides.here >= sides.there) return Infinity;
    const { patienceMs } = leaseTimes(times, sides, strategy.decidesWithinMs ?? DECIDES_WITHIN_MS);
    return Math.min(...rivals.map(([, { since }]) => since)) + patienceMs;
  }
}
