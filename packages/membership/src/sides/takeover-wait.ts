import { Alarm, type Clock, detached } from "@rollcall/core";
import type { MemberChange } from "../members/member.js";
import type { UniqueNode } from "../members/node.js";
import type { DowningStrategy } from "../settings/downing-strategy.js";
import type { MissingMembers } from "./missing-members.js";
import { leaseTimes, type SideTimes } from "./side-times.js";
import { DECIDES_WITHIN_MS } from "./suspension.js";

/** The pauses between two questions to a member that is down, in milliseconds. They double. */
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 2_000;

export interface TakeoverWaitContext {
  readonly strategy: DowningStrategy;
  readonly missing: MissingMembers;
  readonly times: SideTimes;
  readonly clock: Clock;
  /** See `DowningWatch.gotLateAt`. Another side may have lost the lease only just before. */
  readonly gotLeaseLateAt: () => number;
  readonly hasLeft: (nodeId: string) => boolean;
  /** Dials a node. Resolves with whether it has ended or stopped its instances. Never rejects. */
  readonly isFinished: (node: UniqueNode) => Promise<boolean>;
  /** Called when the wait is over. */
  readonly onOver: () => void;
}

interface Awaited {
  readonly node: UniqueNode;
  readonly heardAt: number;
  /** When it is dialled next. Infinite during an attempt. */
  askAt: number;
  pauseMs: number;
}

/**
 * The members that are down and may still run instances. This node starts no slot, and lets no other node start one,
 * until each has stopped: it says so, its process has ended, or the time has passed in which it stops by itself.
 *
 * Each member counts from its own last contact, and a slot needs the grants of all. So a node that has just been in
 * touch with any member of this side has its full time, whichever node downed it.
 */
export class TakeoverWait {
  readonly #context: TakeoverWaitContext;
  readonly #awaited = new Map<string, Awaited>();
  readonly #alarm: Alarm;

  constructor(context: TakeoverWaitContext) {
    this.#context = context;
    this.#alarm = new Alarm(context.clock, (now) => this.#review(now));
  }

  get isOver(): boolean {
    return this.#awaited.size === 0;
  }

  get nodes(): UniqueNode[] {
    return [...this.#awaited.values()].map(({ node }) => node);
  }

  /** Must be called with the changes of other members, before `missing` gets them. */
  note(change: MemberChange): void {
    const { clock, hasLeft, missing, strategy } = this.#context;
    if (change.kind !== "membership" || change.to !== "down") return;
    const { node, upNumber } = change.member;
    // With such a strategy, a missing member does not stop by itself.
    if (!strategy.keepsOneSide && missing.get(node.id) !== undefined) return;
    const isNews = change.from !== undefined && change.from !== "down";
    if (!isNews || upNumber === 0 || hasLeft(node.id) || missing.hasEnded(node.id)) return;
    const now = clock.now();
    this.#awaited.set(node.id, { node, heardAt: missing.get(node.id)?.heardAt ?? now, askAt: now, pauseMs: 0 });
    this.#alarm.ringBy(now);
  }

  stop(): void {
    this.#alarm.stop();
    this.#awaited.clear();
  }

  #review(now: number): void {
    const { gotLeaseLateAt, missing, onOver, strategy, times } = this.#context;
    const { here, there } = missing.count();
    const sides = { here, there: there + this.#awaited.size };
    const { takeoverMs } =
      strategy.lease === undefined ? times : leaseTimes(times, sides, strategy.decidesWithinMs ?? DECIDES_WITHIN_MS);
    // All end together, because their number tells how long the other side may go on.
    const heardAt = Math.max(...[...this.#awaited.values()].map((each) => each.heardAt));
    const overAt = strategy.keepsOneSide
      ? Math.max(heardAt + takeoverMs, gotLeaseLateAt() + times.holdMs + 2 * times.stopMs)
      : heardAt + 2 * times.stopMs;
    if (this.isOver || now >= overAt) {
      this.#awaited.clear();
      onOver();
      return;
    }
    let nextAt = overAt;
    for (const awaited of this.#awaited.values()) {
      if (awaited.askAt <= now) detached(() => void this.#ask(awaited));
      nextAt = Math.min(nextAt, awaited.askAt);
    }
    this.#alarm.ringBy(nextAt);
  }

  async #ask(awaited: Awaited): Promise<void> {
    const { clock, isFinished } = this.#context;
    const askedAt = clock.now();
    awaited.askAt = Infinity;
    const hasFinished = await isFinished(awaited.node);
    if (!this.#awaited.has(awaited.node.id)) return;
    const now = clock.now();
    if (hasFinished) this.#awaited.delete(awaited.node.id);
    awaited.pauseMs = Math.min(LONGEST_PAUSE_MS, Math.max(FIRST_PAUSE_MS, 2 * awaited.pauseMs, 4 * (now - askedAt)));
    awaited.askAt = now + awaited.pauseMs;
    this.#alarm.ringBy(hasFinished ? now : awaited.askAt);
  }
}
