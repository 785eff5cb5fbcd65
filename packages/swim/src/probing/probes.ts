import { LIMITS, STATUS } from "../messages/message.js";
import type { Context } from "../state/context.js";
import type { Member } from "../state/member.js";
import type { MemberStates } from "../state/member-states.js";
import { slowdown } from "../state/overload.js";
import { drawNearby, isUnmet, meetingShare } from "../state/sparse-mesh.js";
import { cancel, type Timer } from "../timing/timer-queue.js";
import { Pairing, type Partner } from "./pairing.js";
import { Probe } from "./probe.js";

/** Share of the time-out for which a node waits for the ping of its partner before it pings the partner itself. */
const PATIENCE = 0.5;
/** Share of a round that should be over before a ping starts the next one. */
const MIN_ROUND_SHARE = 0.75;

/**
 * The regular probes, in rounds that all nodes count alike. In each round, every node has a {@link Pairing partner}.
 * One of both pings, the other expects the ping, and pings itself if it is late. So one exchange checks both nodes, and
 * each node is checked once in each round. In SWIM (section 3.1) a node pings a random member, which checks only that
 * member, and can leave out others for several periods.
 *
 * A ping carries the number of the round. A node that is pinged in a later round than its own joins that round. As a
 * result, all nodes follow the fastest clock, are awake at the same time, and need no timer for a ping that they expect.
 * For an idle node, waking up costs more than the work.
 *
 * A node in bad health does not trust its own timing: it pings its partners itself, and has rounds of its own.
 *
 * In a {@link meetingShare sparse mesh}, a node leaves out most partners that need a handshake. It checks its two neighbours
 * on a ring in turn, so that two consecutive rounds still have a pair across any partition.
 */
export class Probes {
  readonly #context: Context;
  readonly #memberStates: MemberStates;
  readonly #onPeriod: () => void;
  readonly #pairing: Pairing;
  #round = 0;
  #startedAt = 0;
  #endsAt = 0;
  /** Whether this round began long before the end of the last one. */
  #isEarly = false;
  /** Partners whose ping is missing in this round. */
  #missing: Member[] = [];
  #probes: Probe[] = [];
  #next: Timer | undefined;
  /** See {@link meetingShare}. As of the start of this round. */
  #share = 1;

  /** @param onPeriod called about once per period, even if there is no member to probe */
  constructor(context: Context, memberStates: MemberStates, onPeriod: () => void) {
    this.#context = context;
    this.#memberStates = memberStates;
    this.#onPeriod = onPeriod;
    this.#pairing = new Pairing(context.self, context.members);
  }

  /** Both neighbours on the ring, if the mesh is sparse. */
  get neighbours(): Member[] | undefined {
    if (this.#share === 1) return undefined;
    return [0, 1].flatMap((round) => this.#pairing.neighbours(round)).map(({ member }) => member);
  }

  /** The members or their reachability have changed. */
  onMembersChanged(): void {
    this.#pairing.reset();
    if (this.#next?.run !== undefined || this.#context.members.size === 0) return;
    // A random delay, so that nodes that start together do not all ping at once.
    const { options, random, time } = this.#context;
    this.#startedAt = time.now;
    this.#endsAt = time.now + random() * options.probeIntervalMs;
    this.#continueAt(this.#endsAt);
  }

  /** @param round the member's round; `undefined` if it pinged out of turn */
  pinged(member: Member, round: unknown): void {
    const { health, time } = this.#context;
    member.isIndirect = false;
    if (isRound(round) && isLater(round, this.#round)) {
      const isEarly = time.now < this.#startedAt + MIN_ROUND_SHARE * (this.#endsAt - this.#startedAt);
      if (health.score > 0) this.#round = round;
      // A member with a shorter interval must not drive this node.
      else if (!isEarly || !this.#isEarly) {
        // If the ping is late, both nodes move towards each other.
        this.#start(round, time.now < this.#endsAt ? time.now : (time.now + this.#endsAt) / 2, isEarly, member);
      }
    }
    if (!this.#missing.includes(member)) return;
    this.#missing = this.#missing.filter((other) => other !== member);
    this.#schedule();
  }

  /** @param pingedBy the member whose ping started the round */
  #start(round: number, at: number, isEarly: boolean, pingedBy?: Member): void {
    const { health, members, options, random, time } = this.#context;
    // First, because their results can change local health.
    for (const probe of this.#probes) if (probe.endsAt <= time.now) probe.judge();
    this.#probes = this.#probes.filter(({ isOver }) => !isOver);
    this.#missing = [];
    cancel(this.#next);
    if (members.size === 0) return;
    this.#share = meetingShare(this.#context);
    if (this.#context.ownsNothing?.()) health.raise(Math.max(0, Math.ceil(slowdown(this.#context)) - health.scale(1)));
    this.#round = round;
    this.#startedAt = at;
    this.#isEarly = isEarly;
    const periodMs = health.scale(options.probeIntervalMs);
    // Among two nodes, a random probe finds a failure in the first period, among many after two on average.
    const { size } = this.#pairing;
    const periods = health.score > 0 ? 1 : Math.max(1, (options.probesAtOnce * (size - 1)) / size);
    this.#endsAt = at + periods * periodMs;
    const meets = this.#share < 1 && !this.#context.isOverloaded?.() && random() < this.#share;
    const partners = this.#partners(round, meets).filter(({ member }) => member !== pingedBy);
    if (health.score > 0) {
      // Suspected members have been probed already.
      const neighbour = this.neighbours?.[round % 2];
      const [member = partners[0]?.member] =
        neighbour?.status === STATUS.reachable ? [neighbour] : drawNearby(this.#context, 1, STATUS.reachable);
      if (member !== undefined) this.#probe(member);
    } else {
      for (const { member, isOurs } of partners) if (isOurs) this.#probe(member);
      this.#missing = partners.flatMap(({ member, isOurs }) => (isOurs ? [] : [member]));
    }
    for (let left = Math.round(periods); left > 0; left--) this.#onPeriod();
    this.#schedule();
  }

  /** @param meets whether this node opens a connection for its partner although the mesh is sparse */
  #partners(round: number, meets: boolean): Partner[] {
    const partners = this.#pairing.partners(round);
    if (this.#share === 1) return partners;
    const neighbours = this.#pairing.neighbours(round);
    const others = partners.filter(({ member }) => neighbours.every((neighbour) => neighbour.member !== member));
    return [
      ...neighbours,
      ...others.filter(({ member, isOurs }) => (meets && isOurs) || !isUnmet(this.#context, member)),
    ];
  }

  #probe(member: Member): void {
    const { counters, health } = this.#context;
    counters.probes++;
    const round = health.score > 0 ? undefined : this.#round;
    this.#probes.push(new Probe(this.#context, this.#memberStates, member, this.#startedAt, round));
  }

  #schedule(): void {
    const { health, options } = this.#context;
    const patienceMs = PATIENCE * options.probeTimeoutMs;
    if (this.#missing.length > 0) {
      this.#continueAt(this.#startedAt + patienceMs);
      return;
    }
    const isOurs = this.#partners(following(this.#round), false).some((partner) => partner.isOurs);
    // If the partner pings, its ping starts the next round, and this node need not wake up for it.
    this.#continueAt(this.#endsAt, health.score > 0 || isOurs ? 0 : patienceMs);
  }

  #continueAt(at: number, patienceMs = 0): void {
    cancel(this.#next);
    const { timerQueue, time } = this.#context;
    this.#next = timerQueue.add(at + patienceMs, () => {
      if (this.#missing.length === 0) {
        this.#start(following(this.#round), time.now - patienceMs, false);
        return;
      }
      for (const member of this.#missing.splice(0)) {
        if (!member.removed && member.status !== STATUS.unreachable) this.#probe(member);
      }
      this.#schedule();
    });
  }
}

function isRound(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value > 0 && value <= LIMITS.number;
}

function following(round: number): number {
  return round >= LIMITS.number ? 1 : round + 1;
}

/** Compares as serial numbers do (RFC 1982), because rounds start over after the largest number. */
function isLater(round: number, than: number): boolean {
  return ((round - than) | 0) > 0;
}
