import { KIND, NO_UPDATES, STATUS } from "../messages/message.js";
import type { SwimOptions } from "../options/options.js";
import { type Context, listenTo, sendPing } from "../state/context.js";
import type { Member } from "../state/member.js";
import type { MemberStates } from "../state/member-states.js";
import { slowdown } from "../state/overload.js";
import { drawNearby, isUnmet, meetingShare } from "../state/sparse-mesh.js";
import { cancel, type Timer } from "../timing/timer-queue.js";
import { setDeadline } from "./deadline.js";

/** The round in a ping whose sender misses many members. No regular probe has it. */
export const ROLL_CALL_ROUND = 0;

/** Number of members that are asked at first, and next. */
const FEW = 3;
const SAMPLE = 9;
/** If this share of the members seems to be silent, more are asked. The smaller side of a partition misses half. */
const SILENT_SHARE = 0.4;
/** How often a silent member is asked in a probe interval, so that lost packets do not look like a partition. */
const TRIES = 2;
/** Number of probe intervals after a sample in which the doubts of other members start no further one. */
const QUIET_INTERVALS = 4;

/**
 * A node misses a member this soon after it was cut off from its cluster, in milliseconds. One of two consecutive rounds
 * has a pair across the partition. The roll call takes the rest.
 */
export function noticeMs({ probeIntervalMs, probesAtOnce }: SwimOptions): number {
  return (2 * probesAtOnce + 4) * probeIntervalMs;
}

interface Question {
  readonly sequence: number;
  /** When the member was first asked. It is kept across pauses, which would otherwise restart the wait for ever. */
  askedAt: number;
  /** Until when an ack shows that the member is present, by the clock: {@link noticeMs} after the first ping. */
  readonly provesUntil: number;
  /** The questions that this one has replaced after a pause, and whose acks may wait in the socket. */
  earlier: readonly Question[];
  readonly isHeard: () => boolean;
  /** Whether other data is no answer: it may have waited during a stall, or the member may not hear this node. */
  needsAck?: boolean;
  /** Whether the member was not absent for a time, because it had answered an earlier question. */
  isExcused?: boolean;
  /** Whether helpers have been asked. */
  isRelayed?: boolean;
}

/**
 * Finds out which members this node still reaches, in a time that does not depend on their number. The regular probes
 * would find the members beyond a partition one by one.
 *
 * The node asks 3 members (the helpers of a failed probe), then 9, then all, and goes on only while many of them are
 * silent. So one crashed member, or lost packets, do not make it ask all. A member that is silent when all are
 * asked is *absent*. If some members have answered, they help to probe the absent ones, which are then suspected.
 * If none has, this node is the one that is cut off. It tells no member, and waits for the longest suspicion.
 *
 * The steps until a member is absent have {@link setDeadline deadlines}. The steps that lead to a verdict use protocol time.
 *
 * After a pause of this process, the node asks all, and a member is absent at once. But a busy process pauses again and
 * again, and may read each ack only after its next pause. So an ack counts for {@link noticeMs} from when its ping was
 * sent, across pauses. If the network failed right after that ping, the member is absent as soon as in any partition.
 */
export class RollCall {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #open = new Map<Member, Question>();
  readonly #provenUntil = new WeakMap<Member, number>();
  #step: Timer | undefined;
  #followUp: Timer | undefined;
  /** Marks the members as absent that have answered an earlier question, and not the open one. */
  #expiry: Timer | undefined;
  /** How many absent members have answered so far. */
  #acks = 0;
  #sampledAt = Number.NEGATIVE_INFINITY;
  #askedAnewAt = Number.NEGATIVE_INFINITY;
  #recalledAt = Number.NEGATIVE_INFINITY;

  constructor(context: Context, memberStates: MemberStates) {
    this.#context = context;
    this.#memberStates = memberStates;
  }

  /**
   * A probe has failed, and one of its helpers was silent, too. Or a member has not answered the `PartitionWatch`.
   *
   * @param spentMs how much of the time for the sample has passed already
   */
  doubt(spentMs = 0): void {
    if (this.#step?.run === undefined) this.#sample(spentMs);
  }

  /** A member has pinged this node. @param round {@link ROLL_CALL_ROUND} if it asks all */
  pinged(round: unknown): void {
    const { options, time } = this.#context;
    const isQuiet = time.now < this.#sampledAt + QUIET_INTERVALS * options.probeIntervalMs;
    if (round === ROLL_CALL_ROUND && !isQuiet) this.doubt();
  }

  /** A member still considers this node unreachable, although the node has refuted that. */
  unheard(): void {
    const { options, time } = this.#context;
    if (time.now >= this.#askedAnewAt + QUIET_INTERVALS * options.probeIntervalMs) this.askAnew();
  }

  /** The others may have given this node up. All are absent until they answer, unless they have answered just before. */
  askAnew(): void {
    const { exchanges, isOverloaded, ownsNothing, time } = this.#context;
    // Further pings would only cause the next pause.
    if (this.#open.size > 0 && ownsNothing?.() && isOverloaded?.()) return;
    cancel(this.#step);
    cancel(this.#expiry);
    this.#askedAnewAt = time.now;
    const members = this.#toAskAnew();
    for (const member of members) {
      const open = this.#open.get(member);
      const earlier = open === undefined ? [] : [...open.earlier, open];
      const isOver = ({ provesUntil }: Question) => provesUntil <= time.clockNow;
      for (const { sequence } of earlier.filter(isOver)) exchanges.close(sequence);
      if (open !== undefined) open.earlier = [];
      this.#open.delete(member);
      const question = this.#ask(member, undefined);
      if (open?.isHeard() === false) question.askedAt = open.askedAt;
      question.needsAck = true;
      question.isExcused = open?.isExcused === true;
      question.earlier = earlier.filter((each) => !isOver(each));
    }
    this.#excuseOrMiss(members);
  }

  /** Until when the last ack that a member had to send itself shows that it is present, by the clock. */
  provenUntil(member: Member): number {
    return this.#provenUntil.get(member) ?? Number.NEGATIVE_INFINITY;
  }

  /** If an earlier ack has excused a member that still owes one: when that earlier ping was sent, by the clock. */
  excusedAt(member: Member): number | undefined {
    return this.#open.get(member)?.isExcused ? this.provenUntil(member) - noticeMs(this.#context.options) : undefined;
  }

  /** A member has a new connection. The ping or its ack may have been lost with the old one. */
  connected(member: Member): void {
    if (this.#open.get(member)?.needsAck) this.#ask(member, undefined);
  }

  /** Asks all members without a sample, and does not pass the doubt on to them. */
  call(needsAck: boolean): void {
    const { members, options } = this.#context;
    cancel(this.#step);
    const asked = [...members].filter((member) => member.status !== STATUS.unreachable && !members.isAbsent(member));
    this.#askAndWait(asked, undefined, options.probeIntervalMs, (silent) => this.#markAbsent(silent));
    if (needsAck) for (const question of this.#open.values()) question.needsAck = true;
  }

  /** An unreachable member has answered. If many others are unreachable, the partition may be over for them, too. */
  recall(recheck: (member: Member) => void): void {
    const { members, options, time } = this.#context;
    if (members.ruledOut <= SAMPLE || time.now < this.#recalledAt + QUIET_INTERVALS * options.probeIntervalMs) return;
    this.#recalledAt = time.now;
    for (const member of [...members]) if (member.status === STATUS.unreachable) recheck(member);
  }

  /** The member has answered, is unreachable, or was removed. */
  forget(member: Member): void {
    const question = this.#open.get(member);
    if (question === undefined) return;
    this.#open.delete(member);
    for (const { sequence } of [question, ...question.earlier]) this.#context.exchanges.close(sequence);
    this.#context.members.setAbsent(member, false);
    if (this.#open.size === 0) cancel(this.#expiry);
  }

  /** A node that has nothing to stop asks few members of a large cluster. Any member tells it if it was given up. */
  #toAskAnew(): Member[] {
    const context = this.#context;
    const members = [...context.members].filter(({ status }) => status !== STATUS.unreachable);
    if (!context.ownsNothing?.()) return members;
    if (context.isOverloaded?.()) return drawNearby(context, FEW, STATUS.suspect);
    return meetingShare(context) < 1 ? members.filter((member) => !isUnmet(context, member)) : members;
  }

  #acked(member: Member, question: Question, to: "us" | "helper"): void {
    if (this.#context.members.isAbsent(member)) this.#acks++;
    const provesContact = to === "us" && question.needsAck && this.#context.time.clockNow < question.provesUntil;
    if (provesContact) this.#provenUntil.set(member, Math.max(this.provenUntil(member), question.provesUntil));
    if (question === this.#open.get(member)) this.forget(member);
    else if (provesContact) this.#excuse(member);
  }

  /** Gives a member time for the open question until its proof ends. */
  #excuse(member: Member): void {
    const { deadlines, members } = this.#context;
    (this.#open.get(member) as Question).isExcused = true;
    members.setAbsent(member, false);
    const at = this.provenUntil(member);
    if (this.#expiry?.run !== undefined && this.#expiry.at <= at) return;
    cancel(this.#expiry);
    this.#expiry = deadlines.add(at, () => {
      this.#excuseOrMiss([...this.#open].flatMap(([silent, { needsAck }]) => (needsAck ? silent : [])));
    });
  }

  #excuseOrMiss(silent: readonly Member[]): void {
    const { members, time } = this.#context;
    const isProven = (member: Member) => time.clockNow < this.provenUntil(member) && !members.isAbsent(member);
    for (const member of silent.filter(isProven)) this.#excuse(member);
    this.#markAbsent(silent.filter((member) => !isProven(member)));
  }

  #sample(spentMs: number): void {
    const { members, options, time } = this.#context;
    const asked = members.draw(SAMPLE, STATUS.suspect);
    if (asked.length === 0) return;
    this.#sampledAt = time.now;
    this.#askAndWait(asked, undefined, 2 * options.probeIntervalMs - spentMs, (silent, overdueMs) => {
      const gone = [...members].filter(({ status }) => status === STATUS.unreachable).length + members.absent.size;
      const silentShare = 1 - (1 - gone / members.size) * (1 - silent.length / asked.length);
      const isMany = silentShare >= SILENT_SHARE && silent.some(({ status }) => status === STATUS.reachable);
      if (isMany) this.#askAll(silent, overdueMs);
      else for (const member of silent) if (!this.#open.get(member)?.needsAck) this.forget(member);
    });
  }

  #askAll(silent: readonly Member[], lateMs: number): void {
    this.#markAbsent(silent);
    const { members, options } = this.#context;
    const others = [...members].filter((member) => member.status !== STATUS.unreachable && !members.isAbsent(member));
    this.#askAndWait(others, ROLL_CALL_ROUND, options.probeIntervalMs - lateMs, (absent) => this.#markAbsent(absent));
  }

  #askAndWait(
    asked: readonly Member[],
    round: number | undefined,
    waitMs: number,
    then: (silent: Member[], lateMs: number) => void,
  ): void {
    const repeats = !this.#context.isOverloaded?.();
    for (const member of asked) if (repeats || !this.#open.has(member)) this.#ask(member, round);
    const stepMs = Math.min(waitMs, this.#context.options.probeIntervalMs / TRIES);
    this.#step = setDeadline(this.#context, stepMs, (lateMs) => {
      const silent = asked.filter((member) => this.#isSilent(member));
      const leftMs = waitMs - stepMs - lateMs;
      if (leftMs > 0 && silent.length > 0) this.#askAndWait(silent, round, leftMs, then);
      else then(silent, Math.max(0, -leftMs));
    });
  }

  #ask(member: Member, round: number | undefined): Question {
    const { exchanges, options, time } = this.#context;
    const question: Question = this.#open.getOrInsertComputed(member, () => ({
      sequence: exchanges.open({ member, acked: (to) => this.#acked(member, question, to), nacked: () => {} }),
      askedAt: time.now,
      provesUntil: time.clockNow + noticeMs(options),
      earlier: [],
      isHeard: listenTo(this.#context, member),
    }));
    sendPing(this.#context, member, question.sequence, round);
    return question;
  }

  #isSilent(member: Member): boolean {
    const question = this.#open.get(member);
    if (member.connected !== false && question?.isHeard() && !question.needsAck) this.forget(member);
    return this.#open.has(member);
  }

  #markAbsent(silent: readonly Member[]): void {
    const { members, options, time, timerQueue } = this.#context;
    for (const member of silent) members.setAbsent(member, true);
    if (members.absent.size === 0 || this.#followUp?.run !== undefined) return;
    const acks = this.#acks;
    this.#followUp = timerQueue.add(time.now + slowdown(this.#context) * options.probeIntervalMs, () => {
      // Wait while many acks are still coming in. The members are slow then, and helpers and renewals would add to that.
      if (this.#acks - acks > FEW && members.absent.size > SAMPLE) this.#markAbsent([]);
      else this.#follow();
    });
  }

  /** Asks the absent members again: first through helpers, too, and then with a suspicion. */
  #follow(): void {
    const { members, options, outbox, time } = this.#context;
    const absent = [...members.absent].filter((member) => this.#isSilent(member));
    const present = members.draw(members.size, STATUS.reachable);
    const helpers = Math.min(present.length, absent.length > SAMPLE ? 1 : options.indirectProbes);
    let next = 0;
    for (const member of absent) {
      const question = this.#open.get(member) as Question;
      if (present.length === 0 && time.now - question.askedAt >= options.suspicionMaxMs) {
        if (question.isHeard()) this.#memberStates.suspect(member);
        else this.#memberStates.markUnreachable(member, "silent");
        if (member.status === STATUS.unreachable) continue;
      }
      if (present.length > 0 && (question.isRelayed || member.status === STATUS.suspect)) {
        this.#memberStates.suspect(member);
      } else {
        const request = [
          KIND.pingRequest,
          question.sequence,
          member.id,
          options.probeIntervalMs,
          0,
          NO_UPDATES,
        ] as const;
        for (let left = helpers; left > 0; left--)
          outbox.send((present[next++ % present.length] as Member).id, request);
        question.isRelayed = present.length > 0;
      }
      outbox.renew(member.id);
      this.#ask(member, undefined);
    }
    this.#markAbsent([]);
  }
}
