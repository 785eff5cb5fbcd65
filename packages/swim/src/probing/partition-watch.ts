import { KIND, NO_UPDATES, STATUS } from "../messages/message.js";
import { type Context, listenTo, sendPing } from "../state/context.js";
import type { Member } from "../state/member.js";
import type { MemberStates } from "../state/member-states.js";
import { setDeadline } from "./deadline.js";
import { noticeMs, type RollCall } from "./roll-call.js";

/** From this score of local health on, the regular probes are too slow to notice a partition in time. */
const ILL = 2;
/** Number of members that are pinged in each probe interval. */
const WATCHED = 2;

/**
 * Notices a partition while stalls or local health slow the regular probes down. The node pings two members in each
 * probe interval. A member that stays silent causes two steps, which have {@link setDeadline deadlines}:
 *
 * 1. After one interval, the node begins a roll call. That finds the other side if it is large.
 * 2. After three intervals, the node suspects the member unless a helper has reached it. That finds a small other side,
 *    which can win with a lease or with the oldest member. The suspicion itself lasts for protocol time.
 */
export class PartitionWatch {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #rollCall: RollCall;
  readonly #neighbours: () => readonly Member[] | undefined;
  #isRunning = false;
  #alertUntil = Number.NEGATIVE_INFINITY;
  #wasPinged = false;

  /** @param neighbours returns the members to ping, unless random ones will do */
  constructor(
    context: Context,
    memberStates: MemberStates,
    rollCall: RollCall,
    neighbours: () => readonly Member[] | undefined,
  ) {
    this.#context = context;
    this.#memberStates = memberStates;
    this.#rollCall = rollCall;
    this.#neighbours = neighbours;
  }

  /** This process has stalled, or a member misses many others. The watch then runs for {@link noticeMs}. */
  alert(): void {
    const { options, time } = this.#context;
    this.#alertUntil = time.clockNow + noticeMs(options);
    this.review();
  }

  /** A member has pinged this node. */
  pinged(): void {
    this.#wasPinged = true;
  }

  /** Must be called in each round of the probes. */
  review(): void {
    if (this.#isRunning || !this.#isNeeded()) return;
    const { probeIntervalMs, probesAtOnce } = this.#context.options;
    // With no instances to protect, a node saves the pings until those of the other members end.
    const isUrgent = this.#hasInstances();
    if (isUrgent) this.#probeSome();
    this.#isRunning = true;
    this.#wasPinged = false;
    setDeadline(this.#context, (isUrgent ? 1 : probesAtOnce + 1) * probeIntervalMs, () => {
      this.#isRunning = false;
      if (!isUrgent && !this.#wasPinged && this.#isNeeded()) this.#probeSome();
      this.review();
    });
  }

  #probeSome(): void {
    for (const member of this.#neighbours() ?? this.#context.members.draw(WATCHED, STATUS.reachable))
      this.#probe(member);
  }

  #probe(member: Member): void {
    const context = this.#context;
    const { exchanges, members, options, outbox } = context;
    const sequence: number = exchanges.open({ member, acked: () => exchanges.close(sequence), nacked: () => {} });
    const isSilent = () => exchanges.get(sequence) !== undefined && !member.removed && !members.isAbsent(member);
    const withinMs = 2 * options.probeIntervalMs;
    sendPing(context, member, sequence);
    setDeadline(context, options.probeIntervalMs, (lateMs) => {
      // If all members were pinged, that was the first half of the sample. Two nodes have less time to notice.
      if (isSilent()) this.#rollCall.doubt(lateMs + (members.size <= WATCHED ? options.probeIntervalMs : 0));
      if (!isSilent() || !this.#hasInstances()) {
        exchanges.close(sequence);
        return;
      }
      const isHeard = listenTo(context, member);
      for (const { id } of members.draw(options.indirectProbes, STATUS.reachable, member)) {
        outbox.send(id, [KIND.pingRequest, sequence, member.id, withinMs, 0, NO_UPDATES]);
      }
      setDeadline(context, withinMs - lateMs, () => {
        if (isSilent() && !isHeard() && member.status === STATUS.reachable) this.#memberStates.suspect(member);
        exchanges.close(sequence);
      });
    });
  }

  #hasInstances(): boolean {
    return this.#context.ownsNothing?.() === false;
  }

  #isNeeded(): boolean {
    const { health, members, time } = this.#context;
    if (members.size === 0) return false;
    return health.score >= ILL || (this.#hasInstances() && time.clockNow < this.#alertUntil);
  }
}
