import { KIND, NO_UPDATES, STATUS } from "../messages/message.js";
import { type Context, listenTo, sendPing } from "../state/context.js";
import type { Exchange } from "../state/exchanges.js";
import type { Member } from "../state/member.js";
import { type MemberStates, updateOf } from "../state/member-states.js";
import { cancel, type Timer } from "../timing/timer-queue.js";

/**
 * One regular probe (SWIM, section 3.1). If the member does not answer within the time-out, the node asks other members
 * to ping it. If none of them gets an answer by the end of the period, the node suspects the member. If only they do,
 * the connection is renewed; the paper has no such case, because its messages use UDP.
 *
 * Local health scales period and time-out (Lifeguard, section IV-A). A failed probe worsens it, and a missing nack
 * does so once more. Unlike in the paper, it does not if another member already suspects the probed one, because the
 * failure is then probably not local. Without this exception, a node is slow to find out that half of the others are
 * gone.
 */
export class Probe implements Exchange {
  readonly member: Member;
  readonly endsAt: number;
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #sequence: number;
  readonly #isHeard: () => boolean;
  readonly #timeout: Timer;
  readonly #end: Timer;
  /** Helpers that have not sent a nack. */
  #helpers: readonly Member[] = [];
  /** Whether the member has answered a helper. It can still answer this node until the period ends. */
  #isAlive = false;
  /** Whether the member has answered this node, or the period is over. */
  isOver = false;

  /**
   * @param since when the period began. That is earlier than now if the member should have pinged this node
   * @param round see {@link sendPing}
   */
  constructor(context: Context, memberStates: MemberStates, member: Member, since: number, round?: number) {
    const { timerQueue, exchanges, health, options } = context;
    this.#context = context;
    this.#memberStates = memberStates;
    this.member = member;
    this.endsAt = since + health.scale(options.probeIntervalMs);
    this.#sequence = exchanges.open(this);
    this.#isHeard = listenTo(context, member);
    this.#timeout = timerQueue.add(since + health.scale(options.probeTimeoutMs), () => this.#askOthers());
    this.#end = timerQueue.add(this.endsAt, () => this.judge());
    member.awaited++;
    sendPing(context, member, this.#sequence, round);
  }

  acked(to: "us" | "helper"): void {
    if (to === "us") {
      this.member.isIndirect = false;
      this.#close();
    }
    if (this.#isAlive) return;
    this.#isAlive = true;
    this.#settle();
    this.#context.health.lower();
  }

  nacked(from: string): void {
    this.#helpers = this.#helpers.filter(({ id }) => id !== from);
  }

  /** The period is over: suspects the member, or renews its connection if only helpers got an answer. */
  judge(): void {
    if (this.isOver) return;
    if (this.#isHeard()) {
      this.acked("us");
      return;
    }
    this.#close();
    const member = this.member;
    const { counters, health, outbox, time } = this.#context;
    if (this.#isAlive) {
      counters.indirectAnswers++;
      member.isIndirect = true;
      if (!member.removed) outbox.renew(member.id);
      return;
    }
    this.#settle();
    if (member.removed) return;
    counters.failedProbes++;
    if (member.status === STATUS.reachable) health.raise();
    if (this.#helpers.some(({ status, removed }) => status === STATUS.reachable && !removed)) health.raise();
    member.silentAt = time.now;
    this.#memberStates.suspect(member);
    if (this.#helpers.length > 0) this.#context.onDoubt?.();
  }

  /** Whether the member is alive is now known, or stays unknown. */
  #settle(): void {
    cancel(this.#timeout);
    this.member.awaited--;
  }

  #close(): void {
    this.isOver = true;
    cancel(this.#end);
    this.#context.exchanges.close(this.#sequence);
  }

  #askOthers(): void {
    const { members, options, outbox, time } = this.#context;
    const member = this.member;
    if (member.removed) return;
    if (member.status === STATUS.reachable && this.#isHeard()) {
      this.acked("us");
      return;
    }
    this.#memberStates.silent(member);
    this.#helpers = members.draw(options.indirectProbes, STATUS.reachable, member);
    const withinMs = this.endsAt - time.now;
    // The helper's ping then tells the member that it is suspected.
    const updates = options.buddy && member.status !== STATUS.reachable ? [updateOf(member)] : NO_UPDATES;
    for (const { id } of this.#helpers) {
      outbox.send(id, [KIND.pingRequest, this.#sequence, member.id, withinMs, 0, updates]);
    }
  }
}
