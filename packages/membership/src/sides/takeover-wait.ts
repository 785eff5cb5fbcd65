import type { Clock } from "@rollcall/core";
import { DeadlineTimer, detached } from "@rollcall/core/internal";
import { isLiving, type MemberChange } from "../members/member.js";
import type { UniqueNode } from "../members/node.js";
import type { DowningStrategy } from "../settings/downing-strategy.js";
import type { Arbiter } from "./arbiter.js";
import type { MissingMembers } from "./missing-members.js";
import { leaseTimes, type SideTimes } from "./side-times.js";
import { DECIDES_WITHIN_MS } from "./suspension.js";

/** The pauses between two questions to a member that is down, in milliseconds. They double. */
const FIRST_PAUSE_MS = 10;
const LONGEST_PAUSE_MS = 2_000;
const REMEMBERED_JOINERS = 1_000;

export interface TakeoverWaitContext {
  readonly strategy: DowningStrategy;
  readonly missing: MissingMembers;
  readonly times: SideTimes;
  readonly clock: Clock;
  readonly arbiter?: (() => Arbiter | undefined) | undefined;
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
  readonly missingSince: number;
  readonly heardAt: number;
  /** When it is dialled next. Infinite during an attempt. */
  askAt: number;
  pauseMs: number;
}

/**
 * The members that are down and may still run instances. This node starts no shard, and lets no other node start one,
 * until each has stopped: it says so, its process has ended, or the time has passed in which it stops by itself.
 *
 * Each member counts from its own last contact, and a shard needs the grants of all. So a node that has just been in
 * touch with any member of this side has its full time, whichever node downed it.
 *
 * With the preset `lan`, that time is 8.5 s. With a lease, it is 20.5 s unless this side is the larger one, or one of
 * two nodes. A side does not count its members that became up within 5 s before the partition was noticed, or later.
 * The wait also applies to `cluster.down`, and `explain().downing.takeoverWaitsFor` shows it.
 */
export class TakeoverWait {
  readonly #context: TakeoverWaitContext;
  readonly #awaited = new Map<string, Awaited>();
  readonly #timer: DeadlineTimer;
  /** When this node saw a living member become up. */
  readonly #upAt = new Map<string, number>();
  /** When the latest joining members went down in silence. */
  readonly #joinersDownAt: number[] = [];

  constructor(context: TakeoverWaitContext) {
    this.#context = context;
    this.#timer = new DeadlineTimer(context.clock, (now) => this.#review(now));
  }

  get isOver(): boolean {
    return this.#awaited.size === 0;
  }

  get nodes(): UniqueNode[] {
    return [...this.#awaited.values()].map(({ node }) => node);
  }

  /** Must be called with each change of a member, before `missing` gets it. */
  note(change: MemberChange): void {
    const { arbiter, clock, hasLeft, missing, strategy } = this.#context;
    if (change.kind !== "membership") return;
    const { node, upNumber } = change.member;
    const now = clock.now();
    if (change.from === "joining" && change.to === "up") this.#upAt.set(node.id, now);
    if (!isLiving(change.member)) this.#upAt.delete(node.id);
    if (change.to !== "down") return;
    const absence = missing.get(node.id);
    // With such a strategy, a missing member does not stop by itself.
    if (!strategy.keepsOneSide && absence !== undefined) return;
    const isNews = change.from !== undefined && change.from !== "down";
    if (!isNews || hasLeft(node.id) || missing.hasEnded(node.id)) return;
    if (upNumber === 0) {
      if (this.#joinersDownAt.push(now) > REMEMBERED_JOINERS) this.#joinersDownAt.shift();
      return;
    }
    const { heardAt: missedAt = now, since: missingSince = now } = missing.inherited(node.id, now) ?? absence ?? {};
    // The record has waited for the member already, unless that has come back in the last moment.
    const heardAt = arbiter?.()?.decides ? missing.lastContact(node.id) : missedAt;
    this.#awaited.set(node.id, { node, missingSince, heardAt, askAt: now, pauseMs: 0 });
    this.#timer.ringBy(now);
  }

  stop(): void {
    this.#timer.stop();
    this.#awaited.clear();
  }

  #review(now: number): void {
    const overAt = this.#overAt();
    if (this.isOver || now >= overAt) {
      this.#awaited.clear();
      this.#context.onOver();
      return;
    }
    let nextAt = overAt;
    for (const awaited of this.#awaited.values()) {
      if (awaited.askAt <= now) detached(() => void this.#ask(awaited));
      nextAt = Math.min(nextAt, awaited.askAt);
    }
    this.#timer.ringBy(nextAt);
  }

  #overAt(): number {
    const { gotLeaseLateAt, strategy, times } = this.#context;
    const { decidesWithinMs = DECIDES_WITHIN_MS, lease } = strategy;
    const arbiter = this.#context.arbiter?.();
    // All end together, because their number tells how long the other side may go on.
    const heardAt = Math.max(...[...this.#awaited.values()].map((each) => each.heardAt));
    if (arbiter?.decides) return heardAt + arbiter.times.takeoverMs;
    const { takeoverMs } = lease === undefined ? times : leaseTimes(times, this.#sides(), decidesWithinMs);
    return strategy.keepsOneSide
      ? Math.max(heardAt + takeoverMs, gotLeaseLateAt() + times.holdMs + 2 * times.stopMs)
      : heardAt + 2 * times.stopMs;
  }

  /**
   * The sides as the other one may count them, because that tells how long it goes on. It may not know that a new member
   * of this side is up, and may have made its own joining members up.
   */
  #sides(): { readonly here: number; readonly there: number } {
    const { missing, times } = this.#context;
    const knownBefore = Math.min(...[...this.#awaited.values()].map((each) => each.missingSince)) - times.noticeMs;
    const isNew = ([id, at]: [string, number]) => at > knownBefore - times.stopMs && missing.get(id) === undefined;
    const joiners = [...missing].filter(([{ node, upNumber }]) => upNumber === 0 && !missing.hasEnded(node.id));
    const { here, there } = missing.count();
    return {
      here: here - [...this.#upAt].filter(isNew).length,
      there: there + this.#awaited.size + joiners.length + this.#joinersDownAt.filter((at) => at > knownBefore).length,
    };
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
    this.#timer.ringBy(hasFinished ? now : awaited.askAt);
  }
}
