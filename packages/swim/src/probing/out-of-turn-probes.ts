import { STATUS } from "../messages/message.js";
import { type Context, listenTo, sendPing } from "../state/context.js";
import type { Member } from "../state/member.js";
import type { MemberStates } from "../state/member-states.js";
import { slowdown } from "../state/overload.js";
import { drawNearby } from "../state/sparse-mesh.js";
import { cancel } from "../timing/timer-queue.js";
import { TokenBucket } from "../timing/token-bucket.js";
import { Probe } from "./probe.js";

/** Number of members that a node probes when another one is suspected. */
const FURTHER_MEMBERS = 2;
/** The worst local health to which a single failed probe leads. */
const HEALTH_AFTER_FAILURE = 2;

/**
 * Probes members whose state is in question, besides the regular probes. A node that hears of a suspicion checks it,
 * so that independent suspicions (Lifeguard, section IV-B) arrive within a time-out instead of a probe cycle. A
 * member that answers without knowing that it is suspected is told so. Neither paper has such checks. A rate limiter
 * bounds them.
 */
export class OutOfTurnProbes {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #tokenBucket: TokenBucket;

  constructor(context: Context, memberStates: MemberStates) {
    const { checksPerInterval, probeIntervalMs } = context.options;
    this.#context = context;
    this.#memberStates = memberStates;
    this.#tokenBucket = new TokenBucket(checksPerInterval, probeIntervalMs / checksPerInterval, context.time.now);
  }

  /** A member is suspected. Confirms the suspicion, or checks it, and probes further members. */
  onSuspicion(member: Member): void {
    const { members, options, random, time } = this.#context;
    if (options.checkers === 0) return;
    const checkers = options.checkers / slowdown(this.#context);
    // Helpers have just probed the member, so they need not do it again.
    const { silentAt } = member;
    if (silentAt !== undefined && silentAt > time.now - options.probeIntervalMs) this.#memberStates.suspect(member);
    else if (random() * (members.size - members.ruledOut) < checkers) this.check(member);
    if (random() * (members.size - members.ruledOut) < checkers) this.#probeFurther();
  }

  /** Probes a member, unless a probe is in progress that also tells it about a suspicion. */
  check(member: Member): void {
    if (member.awaited > 0 && member.suspicion?.told !== false) return;
    if (this.#tokenBucket.spend(this.#context.time.now)) this.#ping(member);
    else this.#context.counters.skippedChecks++;
  }

  /** Probes an unreachable member, without a rate limit. */
  recheck(member: Member): void {
    this.#ping(member);
  }

  /**
   * Others may have failed with the suspected member, for example behind the same switch, and the regular probes would
   * find them one by one. A node whose health is bad for other reasons would only find more suspects.
   */
  #probeFurther(): void {
    const { counters, health, time } = this.#context;
    if (health.score > HEALTH_AFTER_FAILURE) return;
    for (const other of drawNearby(this.#context, FURTHER_MEMBERS, STATUS.reachable)) {
      if (other.awaited > 0 || !this.#tokenBucket.spend(time.now)) continue;
      counters.probes++;
      new Probe(this.#context, this.#memberStates, other, time.now);
    }
  }

  #ping(member: Member): void {
    const { timerQueue, exchanges, health, options, outbox, time } = this.#context;
    const isHeard = listenTo(this.#context, member);
    const finish = () => {
      exchanges.close(sequence);
      member.awaited--;
    };
    const acked = () => {
      cancel(timeout);
      finish();
    };
    const sequence = exchanges.open({ member, acked, nacked: () => {} });
    const timeout = timerQueue.add(time.now + health.scale(options.probeTimeoutMs), () => {
      finish();
      if (member.removed || isHeard()) return;
      this.#memberStates.silent(member);
      // There is no suspicion, so the connection may be broken.
      if (member.status === STATUS.reachable) outbox.renew(member.id);
    });
    member.awaited++;
    sendPing(this.#context, member, sequence);
  }
}
