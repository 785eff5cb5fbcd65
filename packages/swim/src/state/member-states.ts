import { KIND, LIMITS, NO_UPDATES, STATUS, type Status, type Update } from "../messages/message.js";
import { cancel } from "../timing/timer-queue.js";
import { type Context, listenTo } from "./context.js";
import type { Member, ReachabilityReason, Suspicion } from "./member.js";
import { slowdown } from "./overload.js";

/** Reactions to changed states. */
export interface MemberStatesListener {
  /** There is an update to send. */
  onUpdate(): void;
  /** This node or another one started a suspicion, the first in this incarnation. */
  onSuspicion(member: Member): void;
  onUnreachable(member: Member): void;
  /** An unreachable member became reachable or suspect. */
  onReachable(member: Member): void;
  /** A member has refuted a suspicion. */
  onRefuted(member: Member): void;
  /** A member is alive, but does not know yet that it is suspect or unreachable. */
  onUnaware(member: Member): void;
}

/**
 * The state of each member, and the rules by which updates override each other (SWIM, section 4.2). All changes go
 * through here. They are sent to other members, and reported if the reachability changes.
 *
 * Unlike in SWIM, `unreachable` is not final. It is a third status of an incarnation, above `suspect`, and a higher
 * incarnation ends it. A member that was cut off is reachable again once it has received the suspicion and its
 * refutation has arrived. A message alone is not enough: a member that can send but not receive would switch between
 * both states for ever.
 */
export class MemberStates {
  readonly #context: Context;
  readonly #listener: MemberStatesListener;
  /** When members last ceased to be suspect or unreachable, oldest first. */
  readonly #returnedAt = new Map<Member, number>();

  constructor(context: Context, listener: MemberStatesListener) {
    this.#context = context;
    this.#listener = listener;
  }

  /**
   * Applies updates.
   *
   * @returns newer updates that the sender lacks
   */
  hear(updates: readonly Update[], sender?: Member): readonly Update[] {
    let corrections: Update[] | undefined;
    const outsider = updates.length > 0 && sender !== undefined && this.wasApart(sender) ? sender : undefined;
    for (const update of updates) {
      const better = this.#hearOne(outsider === undefined ? update : this.#asSuspicion(update, outsider));
      if (better === undefined) continue;
      corrections ??= [];
      corrections.push(updateOf(better));
    }
    return corrections ?? NO_UPDATES;
  }

  /** Applies an update about this node. Refutes it unless it says `reachable`. */
  hearOfSelf(incarnation: number, status: Status): void {
    const { self, health, counters } = this.#context;
    if (incarnation < self.incarnation || incarnation >= LIMITS.number) return;
    if (status === STATUS.reachable) {
      self.incarnation = incarnation;
      return;
    }
    self.incarnation = incarnation + 1;
    counters.refutations++;
    health.raise();
    this.#tell(self);
  }

  /** A member sent its incarnation. It may not have received anything from this node. */
  hearFrom(member: Member, incarnation: number): void {
    if (incarnation > member.incarnation) this.#setState(member, incarnation, STATUS.reachable, "answered");
  }

  /** A member answered this node or a helper, and sent its incarnation. */
  answered(member: Member, incarnation: number): void {
    member.silentAt = undefined;
    this.hearFrom(member, incarnation);
  }

  /** A message came from the member. If it is not reachable, it has to be told, so that it can refute. */
  noteSignOfLife(member: Member): void {
    if (member.status !== STATUS.reachable) this.#listener.onUnaware(member);
  }

  /** A ping was not answered in time. That is not enough to suspect a member, but enough to confirm a suspicion. */
  silent(member: Member): void {
    member.silentAt = this.#context.time.now;
    if (member.status === STATUS.suspect) this.suspect(member);
  }

  /** This node itself got no answer from the member. */
  suspect(member: Member): void {
    const { self, counters } = this.#context;
    if (member.status === STATUS.unreachable) return;
    const isNew = member.status === STATUS.reachable;
    if (isNew) this.#setState(member, member.incarnation, STATUS.suspect, "silent", [self.id]);
    else if (!this.#addSuspecters(member, [self.id])) return;
    counters.suspicions++;
    this.#tellItself(member);
    if (isNew) this.#listener.onSuspicion(member);
  }

  /** This node itself declares the member unreachable. */
  markUnreachable(member: Member, because: ReachabilityReason): void {
    if (member.status === STATUS.unreachable) return;
    this.#context.counters.verdicts++;
    // In a large cluster a shared suspicion ends on all nodes at the same time. Only those that suspected the member
    // themselves tell it.
    const isOurs = member.suspecters.includes(this.#context.self.id);
    this.#setState(member, member.incarnation, STATUS.unreachable, because);
    if (isOurs) this.#tellItself(member);
  }

  /** The member was removed. */
  forget(member: Member): void {
    cancel(member.suspicion?.endTimer);
    this.#returnedAt.delete(member);
    this.#context.dissemination.forget(member);
    this.#rescheduleEnds();
  }

  /** Whether a member may still send the updates that it had on the other side of a partition. */
  wasApart(member: Member): boolean {
    const { dissemination, members, options, time } = this.#context;
    for (const [other, at] of this.#returnedAt) {
      if (time.now - at < dissemination.limit * options.gossipIntervalMs) break;
      this.#returnedAt.delete(other);
    }
    return member.status !== STATUS.reachable || members.isAbsent(member) || this.#returnedAt.has(member);
  }

  /** What the other side of a partition has found out about a member of this side counts as one suspicion. */
  #asSuspicion(update: Update, sender: Member): Update {
    const [id, incarnation, status, [first = sender.id] = []] = update;
    const { members, self } = this.#context;
    const member = members.get(id);
    if (member === undefined || status === STATUS.reachable || member.status === STATUS.unreachable) return update;
    const isSilentHere = members.isAbsent(member) || member.suspecters.includes(self.id);
    return isSilentHere ? update : [id, incarnation, STATUS.suspect, [first]];
  }

  /** @returns the member about which this node has a newer state */
  #hearOne(update: Update): Member | undefined {
    const [id, incarnation, status, suspecters = []] = update;
    const { self, members, counters } = this.#context;
    if (id === self.id) {
      this.hearOfSelf(incarnation, status);
      return incarnation < self.incarnation ? self : undefined;
    }
    const member = members.get(id);
    if (member === undefined) {
      counters.unknownMembers++;
      return undefined;
    }
    if (incarnation < member.incarnation) return member;
    if (incarnation > member.incarnation || status > member.status) {
      const because = status === STATUS.reachable ? "answered" : "told";
      this.#setState(member, incarnation, status, because, suspecters);
      if (status === STATUS.suspect) this.#listener.onSuspicion(member);
      return undefined;
    }
    if (status < member.status) return member;
    if (status === STATUS.suspect) this.#addSuspecters(member, suspecters);
    return undefined;
  }

  #setState(
    member: Member,
    incarnation: number,
    status: Status,
    because: ReachabilityReason,
    suspecters: readonly string[] = [],
  ): void {
    const { members, options, outbox, time } = this.#context;
    const before = member.status;
    const wasRuledOut = member.isRuledOut;
    cancel(member.suspicion?.endTimer);
    member.incarnation = incarnation;
    member.status = status;
    if (status === STATUS.reachable) {
      member.suspicion = undefined;
      member.silentAt = undefined;
      if (before !== status) {
        this.#returnedAt.delete(member);
        this.#returnedAt.set(member, time.now);
        this.#listener.onRefuted(member);
      }
    } else {
      const counted = status === STATUS.suspect ? suspecters.slice(0, options.confirmations + 1) : [];
      member.suspicion = {
        because,
        since: time.now,
        suspecters: counted,
        isHeard: listenTo(this.#context, member),
        heardAt: undefined,
        endTimer: undefined,
        told: false,
      };
    }
    this.#recount(member, wasRuledOut);
    this.#scheduleEnd(member);
    this.#tell(member);
    if (before !== status) {
      members.changes++;
      outbox.changed(member.id, before, status, because);
    }
    if (status === STATUS.unreachable) this.#listener.onUnreachable(member);
    else if (before === STATUS.unreachable) this.#listener.onReachable(member);
  }

  /** @returns whether the list of suspecters has grown */
  #addSuspecters(member: Member, suspecters: readonly string[]): boolean {
    const { suspicion } = member;
    if (suspicion === undefined) return false;
    const before = suspicion.suspecters;
    // Further suspecters do not shorten the suspicion.
    const room = this.#context.options.confirmations + 1 - before.length;
    const added = suspecters.filter((id) => !before.includes(id)).slice(0, room);
    if (added.length === 0) return false;
    const wasRuledOut = member.isRuledOut;
    // Another member confirms it, so the failure was not local.
    if (before.length === 1 && before[0] === this.#context.self.id) this.#context.health.lower();
    suspicion.suspecters = [...before, ...added];
    this.#recount(member, wasRuledOut);
    this.#scheduleEnd(member);
    this.#tell(member);
    return true;
  }

  /** Moves the end of a suspicion to the time that follows from its suspecters. */
  #scheduleEnd(member: Member): void {
    const { suspicion, status } = member;
    if (suspicion === undefined || status !== STATUS.suspect) return;
    const { timerQueue, members, options } = this.#context;
    const { suspicionMinMs, suspicionMaxMs } = options;
    const wanted = Math.min(options.confirmations, members.possibleConfirmers(member));
    const lastsMs = suspicionTimeoutMs(suspicionMinMs, suspicionMaxMs, suspicion.suspecters.length - 1, wanted);
    cancel(suspicion.endTimer);
    const endsAt = (suspicion.heardAt ?? suspicion.since) + lastsMs;
    const end = () => this.#endSuspicion(member, suspicion);
    suspicion.endTimer = timerQueue.add(endsAt, () => {
      const extraMs = (slowdown(this.#context) - 1) * lastsMs;
      if (extraMs === 0) end();
      else suspicion.endTimer = timerQueue.add(endsAt + extraMs, end);
    });
  }

  /** A member that still sends data is alive. It gets another chance to learn of the suspicion. */
  #endSuspicion(member: Member, suspicion: Suspicion): void {
    if (member.connected === false || !suspicion.isHeard()) {
      this.markUnreachable(member, "silent");
      return;
    }
    suspicion.heardAt = this.#context.time.now;
    suspicion.isHeard = listenTo(this.#context, member);
    suspicion.told = false;
    this.#scheduleEnd(member);
    this.#listener.onUnaware(member);
  }

  #recount(member: Member, wasRuledOut: boolean): void {
    if (member.isRuledOut === wasRuledOut) return;
    this.#context.members.ruledOut += wasRuledOut ? -1 : 1;
    this.#rescheduleEnds();
  }

  /** The number of members that could confirm a suspicion has changed, and with it the end of suspicions. */
  #rescheduleEnds(): void {
    const { members, options } = this.#context;
    // With more members than that, the end does not depend on their number.
    if (members.size - members.ruledOut > options.confirmations + 2) return;
    for (const member of members) this.#scheduleEnd(member);
  }

  #tell(member: Member): void {
    const { dissemination, time } = this.#context;
    dissemination.put(member, updateOf(member), time.now);
    this.#listener.onUpdate();
  }

  /** The suspected member should be the first to learn of the suspicion. */
  #tellItself(member: Member): void {
    const { options, outbox } = this.#context;
    if (options.buddy) outbox.send(member.id, [KIND.gossip, [updateOf(member)]]);
  }
}

/** The member's state as an update for other members. */
export function updateOf(member: Member): Update {
  const { id, incarnation, status } = member;
  return status === STATUS.suspect ? [id, incarnation, status, [...member.suspecters]] : [id, incarnation, status];
}

/**
 * Duration of a suspicion in milliseconds. It shrinks with each confirmation, fast at first (Lifeguard, section
 * IV-B):
 *
 *     max(min, max − (max − min) · log(c + 1) / log(k + 1))
 *
 * A node that is alone with a suspicion is probably ill itself, and waits the longest.
 *
 * @param confirmations c: number of members besides the first that suspect the member
 * @param wanted k: number of confirmations for the shortest duration. With 0, it is the shortest at once.
 */
export function suspicionTimeoutMs(minMs: number, maxMs: number, confirmations: number, wanted: number): number {
  if (confirmations >= wanted) return minMs;
  return maxMs - (maxMs - minMs) * (Math.log(confirmations + 1) / Math.log(wanted + 1));
}
