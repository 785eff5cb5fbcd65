import type { Lease } from "@rollcall/core/lease";
import { requireArgument } from "../cluster-error.js";
import { isAvailable, isLiving, type Member } from "../members/member.js";
import type { DowningDecision, DowningLeaseView, DowningStrategy, DowningView } from "../settings/downing-strategy.js";
import { readOptions } from "./downing-options.js";
import { restOf, type Tally, tallies } from "./side-decision.js";
import { ALL_REACHABLE, DOWN_ALREADY, dueMembers, isOutnumbered, whole } from "./timeout-downing.js";

export interface LeaseMajorityOptions {
  /** The registry that decides. Default: `settings.lease`. */
  readonly lease?: Lease | undefined;
  /**
   * How long the reachable members have to stay the same before a side asks for the lease, in milliseconds. Default
   * 1,000. A higher value makes it more likely that the larger side asks first. With two members, the older one
   * waits at most 850.
   */
  readonly stableMs?: number;
  /** How much later a side without a majority asks, in milliseconds; with half of the members ¾ of it. Default 2,000. */
  readonly marginMs?: number;
  /**
   * How long a side keeps the lease after it has downed members, in milliseconds. Default 30,000. A side that asks
   * later than that needs the lease of the formation, too, which takes two fifths of its `ttlMs`. Use 60,000 with
   * `SWIM_PRESETS.wan`.
   */
  readonly holdMs?: number;
  /**
   * How long a side goes on without the lease if the registry does not answer, or if the owner may have crashed, in
   * milliseconds. Then it goes down. Default 20,000. It has to exceed the time after which the lease of a crashed node is
   * free: use 40,000 with Consul.
   */
  readonly withoutMs?: number;
}

type Timing = Required<Omit<LeaseMajorityOptions, "lease">>;

/** How much later a side without the oldest member asks, and how much later one without any other, in milliseconds. */
const BY_AGE_MS = 200;
const BY_SIZE_MS = 750;
/** The least wait of one of two members, so that a pause of two seconds downs no node. In milliseconds. */
const PAIR_MS = 850;
/** How many margins the leader adds to the time in which the oldest member decides. They cover that it notices later. */
const LEADER_MARGINS = 3;

/**
 * The side that gets a lease from a registry survives, and the other ones go down. The majority asks first. Unlike the
 * strategies that count, it keeps one node of two, whichever crashes. The lease also guards the formation, so restarted
 * nodes form no second cluster. A running cluster needs the registry only while members are missing, and for `holdMs`
 * after they were downed. If it does not answer then, all nodes go down.
 *
 * The winning side downs members whose process has ended at once, and silent members 8.5 s after it has missed them. If
 * only the oldest member cannot reach the registry, another member decides within 5 s.
 *
 * A side that loses the lease within `holdMs` goes down when the registry refuses to give it back, or after `withoutMs`
 * without a response. If the oldest member leaves or crashes within `holdMs`, the next oldest has `withoutMs` to get
 * the lease. A side that has downed a silent member is suspended while it lacks the lease. If the other side gets the
 * lease, its jobs skip the times that may have run already.
 *
 * @throws ClusterError `INVALID_SETTING`
 */
export function leaseMajority(options: LeaseMajorityOptions = {}): DowningStrategy {
  const { lease = true, ...timing } = readOptions<LeaseMajorityOptions>("leaseMajority", options, "lease");
  const isLease = lease === true || typeof lease?.acquire === "function";
  requireArgument("leaseMajority", "lease", lease, isLease, "a Lease, such as etcdLease({ … })");
  return Object.freeze({
    name: "lease-majority",
    options: timing,
    lease,
    keepsOneSide: true,
    decidesWithinMs: timing.stableMs + timing.marginMs,
    resolvesBrokenLinks: true,
    decide: (view: DowningView) => decide(view, timing),
  });
}

function decide(view: DowningView, timing: Timing): DowningDecision {
  const inTimeForMs = inTimeFor(view, timing);
  const { downedForMs = Infinity, missedForMs = 0 } = view.lease ?? {};
  const isContested = downedForMs - missedForMs < timing.holdMs;
  const decision = { ...decideByLease(view, timing, inTimeForMs <= 0), ...(isContested && { isContested }) };
  if (inTimeForMs <= 0) return { ...decision, isLate: true };
  if (inTimeForMs === Infinity) return decision;
  return { ...decision, reconsiderInMs: Math.min(whole(inTimeForMs), decision.reconsiderInMs ?? Infinity) };
}

/** For how much longer a side that has won without this node is certain to hold the lease, in milliseconds. */
function inTimeFor(view: DowningView, timing: Timing): number {
  const { membership, noticeMs = 0, self, unreachable } = view;
  const counted = unreachable.filter(({ member }) => member.upNumber > 0);
  if (counted.length === 0 || !isLiving(self)) return Infinity;
  // A cluster needs no lease to down nodes that were never up.
  if (![...membership].some((member) => member.upNumber > 0 && isAvailable(member))) return 0;
  // It would wait for the lease together with the larger side, and must not be faster by chance.
  if (isOutnumbered(view) && mayBeOrphaned(view, timing)) return 0;
  const silent = counted.flatMap(({ forMs, hasEnded, missingForMs = forMs }) => (hasEnded ? [] : missingForMs));
  return timing.holdMs - noticeMs - Math.max(...silent);
}

function decideByLease(view: DowningView, timing: Timing, isLate: boolean): DowningDecision {
  const { lease, self, suspected = [], unreachable } = view;
  if (!isLiving(self)) return DOWN_ALREADY;
  if (lease === undefined) return { down: [], because: "This node has no lease, so no member is downed." };
  // A lease that was lost early is needed beyond `holdMs`: only the registry knows whether the other side has taken it.
  const isGuarded = lease.downedForMs < (lease.isLost || lease.isInherited ? Infinity : timing.holdMs);
  if (isGuarded && lease.isLost && lease.state === "refused") {
    return {
      down: sideOf(view),
      because: "After a partition, another side has taken the lease, so this one goes down.",
    };
  }
  if (unreachable.length === 0) return isGuarded ? guard(view, lease, timing) : ALL_REACHABLE;
  const now = tallies(view).at(-1) as Tally;
  const isCounted = now.there + now.doubtful > 0 && [...view.membership].some(({ upNumber }) => upNumber > 0);
  const speaker = speakerOf(view);
  const isSpeaker = speaker?.node.id === self.node.id;
  if (!isSpeaker && !view.isLeader) {
    const because = `Members are unreachable; ${lease.standIn === undefined ? "the oldest one here" : "a stand-in"}, ${speaker?.node.address}, decides.`;
    return { down: [], holdJoining: isCounted, because };
  }
  // By then, the oldest member has decided, unless it has another strategy, which may leave that to the leader. This
  // happens during a rolling restart that changes the strategy.
  const laterMs = isSpeaker ? 0 : timing.withoutMs + LEADER_MARGINS * timing.marginMs;
  if (!isCounted) {
    const because = "Only members that were never up are unreachable, so the lease is not needed.";
    return { ...dueMembers(unreachable, timing.stableMs + laterMs), needsLease: isSpeaker && isGuarded, because };
  }
  const count = countOf(now);
  const waitMs =
    waitOf(
      now,
      timing,
      unreachable.every(({ hasEnded }) => hasEnded),
    ) + laterMs;
  // A side that is being cut off looks like the larger one until its suspicions have ended.
  const doubted = suspected.filter(({ upNumber }) => upNumber > 0).length;
  const isChanging = doubted > 0 && now.here - doubted <= now.there + doubted;
  const restMs = restOf(view, isChanging ? 0 : view.stableForMs);
  if (restMs < waitMs) {
    const because = `${count}; it asks for the lease when nothing has changed for ${waitMs} ms.`;
    return {
      down: [],
      reconsiderInMs: whole(waitMs - restMs),
      holdJoining: true,
      // If it is kept for an earlier decision, the larger side has no chance to ask first.
      needsLease: isSpeaker && isGuarded && !isOutnumbered(view),
      because,
    };
  }
  if (lease.state === "held") {
    // Nothing of a silent member can start elsewhere before that, so it may as well return.
    const { takeoverMs = 0 } = view;
    const waiting = unreachable.map(({ hasEnded, member, missingForMs = Infinity }) => {
      return { member, forMs: hasEnded || member.upNumber === 0 ? Infinity : missingForMs };
    });
    const because = `${count} and the lease, so the others go down when they have had the time to stop their work.`;
    return { ...dueMembers(waiting, takeoverMs), holdJoining: true, needsLease: true, because };
  }
  return { ...decideWithout(view, lease, now, timing, isLate), holdJoining: true };
}

/** A side without the lease goes down when it is certain that another one has it, or may have it. */
function decideWithout(
  view: DowningView,
  lease: DowningLeaseView,
  tally: Tally,
  timing: Timing,
  isLate: boolean,
): DowningDecision {
  const count = countOf(tally);
  const side = sideOf(view);
  // A majority asks first, so the owner is most likely a member of its own that has crashed.
  if (lease.state === "refused" && !mayBeOrphaned(view, timing) && !isLate && tally.here <= tally.there) {
    return { down: side, because: `${count}, and another one has the lease, so ${side.length} of them go down.` };
  }
  const leftMs = timing.withoutMs - lease.missedForMs;
  const problem = problemOf(lease);
  if (leftMs <= 0) return { down: side, because: `${count} and did not get the lease${problem}, so it goes down.` };
  const because = `${count} and asks for the lease${problem}; without it, this side goes down.`;
  return { down: [], reconsiderInMs: whole(leftMs), needsLease: true, because };
}

/**
 * Whether a member of this side may have crashed with the lease, which is then free up to `withoutMs` later.
 *
 * That is possible for `holdMs + withoutMs` after a downing, so members tell new nodes of recent downings.
 */
function mayBeOrphaned({ lease, membership, unreachable }: DowningView, timing: Timing): boolean {
  const { holdMs, stableMs, withoutMs } = timing;
  // After an earlier downing, a member keeps it for `holdMs`, or until the downed one restarts.
  const { downedForMs = Infinity, isInherited, returnedForMs = Infinity } = lease ?? {};
  if (downedForMs < (isInherited ? Infinity : holdMs + withoutMs) || returnedForMs < withoutMs) return true;
  // The registry may have carried out a request of the member that has appointed a stand-in.
  if (lease?.standIn !== undefined) return true;
  // An older member was still here when it was time to ask.
  const askedForMs = Math.max(...unreachable.map(({ forMs }) => forMs)) - stableMs / 2;
  const oldest = speakerOf({ membership })?.upNumber || Infinity;
  return unreachable.some(({ forMs, member: { upNumber }, missingForMs = forMs }) => {
    return upNumber > 0 && upNumber < oldest && missingForMs < askedForMs;
  });
}

function sideOf({ membership }: DowningView): DowningDecision["down"] {
  return [...membership].filter(isAvailable).map(({ node }) => node);
}

function countOf({ here, there }: Tally): string {
  return `This side has ${here} of ${here + there} members`;
}

/** Keeps the lease after a downing, because the other side may not have asked for it yet. */
function guard(view: DowningView, lease: DowningLeaseView, { holdMs, withoutMs }: Timing): DowningDecision {
  if (speakerOf(view)?.node.id !== view.self.node.id) return ALL_REACHABLE;
  const isInDoubt = lease.isLost || lease.isInherited || lease.state === "refused";
  if (!isInDoubt) {
    const because = "Members have gone down; this side keeps the lease until the last of them has noticed.";
    return { down: [], reconsiderInMs: whole(holdMs - lease.downedForMs), needsLease: true, because };
  }
  const why =
    lease.state === "refused" ? "another node has the lease" : `this side has lost the lease${problemOf(lease)}`;
  const leftMs = withoutMs - lease.missedForMs;
  if (leftMs > 0) {
    const because = `Members have gone down, and ${why}; this side goes down unless it gets it.`;
    return { down: [], reconsiderInMs: whole(leftMs), needsLease: true, because };
  }
  const side = sideOf(view);
  return { down: side, because: `Members that were downed may still be active, and ${why}, so this side goes down.` };
}

function problemOf({ problem }: DowningLeaseView): string {
  return problem === undefined ? "" : ` (${problem})`;
}

/**
 * The larger a side, the earlier it asks. Of equal ones, that with the oldest member is first.
 *
 * With the defaults, a side asks after these times:
 *
 * - A majority: 1 s, or 1.2 s without the oldest member.
 * - Half of the members: 1 s, or 2.5 s without the oldest member.
 * - A minority: 3 s, and up to 1 s more if it is small.
 * - One of two members: 0.85 s for the older member. The younger waits 1.5 s, or 1.05 s if its connections are refused.
 */
function waitOf({ here, oldestIsHere, there }: Tally, { marginMs, stableMs }: Timing, haveEnded: boolean): number {
  const restMs = here + there > 2 ? stableMs : 0;
  const byAgeMs = oldestIsHere ? 0 : BY_AGE_MS;
  if (here > there) return restMs + byAgeMs;
  // A process that refuses connections will not ask. If a firewall refuses them, the older node is still first.
  if (here + there === 2 && haveEnded) return Math.min(stableMs, PAIR_MS) + byAgeMs;
  // The second of two nodes has to go on soon after a crash of the first.
  if (here === there) return Math.max(restMs + (oldestIsHere ? 0 : 0.75 * marginMs), Math.min(stableMs, PAIR_MS));
  return Math.round(restMs + marginMs + byAgeMs + BY_SIZE_MS * ((there - here) / (here + there)));
}

/**
 * The oldest reachable member that is up. It stays the same when nodes join, and knows of earlier partitions. If no
 * member is up: the lowest address. If it does not reach the registry, it appoints a stand-in.
 */
function speakerOf({ lease, membership }: Pick<DowningView, "lease" | "membership">): Member | undefined {
  const reachable = [...membership].filter(isAvailable);
  const up = reachable.filter(({ status }) => status === "up");
  const standIn = up.find(({ node }) => node.id === lease?.standIn);
  if (standIn !== undefined) return standIn;
  return up.length === 0 ? reachable[0] : up.reduce((a, b) => (b.upNumber < a.upNumber ? b : a));
}
