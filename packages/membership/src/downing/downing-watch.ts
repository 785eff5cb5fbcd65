import { describeThrown, disown } from "@rollcall/core/internal";
import type { DecidingLease } from "../lease/kept-lease.js";
import { LateAcquisition } from "../lease/late-acquisition.js";
import type { Logger } from "../logging/logger.js";
import { type ClusterChange, isAvailable, isLiving, type Member } from "../members/member.js";
import { Membership } from "../members/membership.js";
import type { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { DowningDecision, DowningLeaseView, DowningStrategy, DowningView } from "../settings/downing-strategy.js";
import type { MissingMembers } from "../sides/missing-members.js";

const NOTHING: DowningDecision = Object.freeze({ down: [], because: "No member is unreachable." });

/** For how long a member that went down while it was unreachable is remembered, in milliseconds. */
const REMEMBER_MS = 600_000;
/** A member that restarts this soon after it was missed was downed by its restart, without a lease. In milliseconds. */
const REPLACED_MS = 500;
/** How many of the latest downings a new member is told. */
const TOLD_DOWNINGS = 16;
/** How long a node with faulty links waits before it downs a silent member, and how often it looks. In milliseconds. */
const FLICKER_MS = 30_000;
const LOOK_AGAIN_MS = 500;
/** Longer than any wait of a strategy, in milliseconds. */
export const FOR_GOOD_MS = 1e12;

export interface DowningWatchContext {
  readonly strategy: DowningStrategy;
  readonly table: MembershipTable;
  readonly missing: MissingMembers;
  /** See `UnreachableMember.isGone`. */
  readonly isGone?: ((nodeId: string) => boolean) | undefined;
  readonly noticeMs: number;
  readonly takeoverMs?: number;
  readonly lease?: DecidingLease | undefined;
  readonly formationLease?: DecidingLease | undefined;
}

/** A member that went down and may still be active. */
export interface Downing {
  readonly node: UniqueNode;
  readonly agoMs: number;
}

/** Tracks how long members have been unreachable and the cluster stable, and calls the strategy. */
export class DowningWatch {
  readonly #context: DowningWatchContext;
  readonly #table: MembershipTable;
  readonly #unreachableSince = new Map<string, number>();
  readonly #lease: DecidingLease | undefined;
  /** Members that went down and may still be active, with the time, if the strategy has a lease. */
  readonly #downed = new Map<UniqueNode, number>();
  /** Since when those of them were unreachable before. */
  readonly #missedAt = new WeakMap<UniqueNode, number>();
  /** Those of them whose process had not ended. */
  readonly #silent = new WeakSet<UniqueNode>();
  /** When the last of them restarted. */
  #returnedAt = -Infinity;
  /** Since when this node has needed the lease without holding it. */
  #missedSince: number | undefined;
  /** Whether this node has held the lease since it began to need it. */
  #wasHeld = false;
  /** Whether it began to need the lease for an earlier downing of a member that was up. */
  #mayInherit = false;
  #latestDowned: { readonly wasUp: boolean; isNew: boolean } = { wasUp: false, isNew: false };
  #stableSince: number;
  #lateAcquisition: LateAcquisition | undefined;
  #wasDenied = false;
  last: DowningDecision = NOTHING;
  /** Whether the last decision has asked for the lease of the formation, or has released it. */
  usesFormationLease = false;
  /** When this node last got the lease after another node had it, or after the registry did not answer. */
  gotLateAt = -Infinity;
  /** Whether this node needs the lease and lacks it, while a member that was downed may be waiting for it. */
  isUnproven = false;
  /** See `DowningLeaseView.standIn`. */
  standIn: string | undefined;

  constructor(context: DowningWatchContext, now: number) {
    this.#context = context;
    this.#table = context.table;
    this.#lease = context.lease;
    this.#stableSince = now;
  }

  /** Whether this node has to decide for its side, and the registry has not responded to it. */
  get lacksRegistry(): boolean {
    return (this.#lateAcquisition ?? this.#lease)?.standing.state === "failed" && !this.#wasHeld;
  }

  /** Takes the place of {@link decide} while the cluster record decides. */
  standBy(): void {
    this.#downed.clear();
    this.#lease?.want(false);
    this.#lateAcquisition = this.#missedSince = undefined;
    this.isUnproven = this.usesFormationLease = this.#wasHeld = false;
    this.last = NOTHING;
  }

  note(change: ClusterChange, now: number): void {
    if (change.kind === "leadership") return;
    const { member } = change;
    if (this.#lease !== undefined && change.kind === "membership" && change.to === "down") {
      // The news that a member is down can arrive before this node finds it unreachable. If others are
      // unreachable already, the member is one of this side that did not get the lease.
      const isUnnoticed = change.from === "up" && this.#unreachableSince.size === 0;
      if (member.reachability === "unreachable" || isUnnoticed) {
        this.#downed.set(member.node, now);
        if (member.upNumber > 0 && !this.#context.missing.hasEnded(member.node.id)) this.#silent.add(member.node);
        this.#missedAt.set(member.node, this.#unreachableSince.get(member.node.id) ?? now);
        const { isNew, wasUp } = this.#latestDowned;
        this.#latestDowned = { wasUp: member.upNumber > 0 || (isNew && wasUp), isNew: true };
      }
    }
    if (member.reachability === "unreachable" && isLiving(member)) {
      if (!this.#unreachableSince.has(member.node.id)) this.#unreachableSince.set(member.node.id, now);
    } else {
      this.#unreachableSince.delete(member.node.id);
    }
    if (member.upNumber > 0 && member.status !== "removed") this.#stableSince = now;
  }

  /** The latest downings for which a member may hold the lease. */
  downings(now: number): Downing[] {
    return [...this.#downed].slice(-TOLD_DOWNINGS).map(([node, at]) => ({ node, agoMs: Math.round(now - at) }));
  }

  /** Notes downings from before this node joined. Without them, it would take a crashed holder for another side. */
  learn(downings: readonly Downing[], now: number): void {
    if (this.#lease === undefined || this.#downed.size > 0) return;
    for (const { node, agoMs } of downings.slice(-TOLD_DOWNINGS)) {
      this.#downed.set(node, now - agoMs);
      this.#silent.add(node);
      this.#latestDowned = { wasUp: true, isNew: false };
    }
  }

  /** Discounts a stall of this process, in milliseconds. It could not receive messages during that time. */
  stalled(ms: number): void {
    for (const [id, since] of this.#unreachableSince) this.#unreachableSince.set(id, since + ms);
    this.#stableSince += ms;
    if (this.#missedSince !== undefined) this.#missedSince += ms;
  }

  /** The decision for now. The strategy is not called while all members are reachable. */
  decide(self: Member, leader: Member | undefined, now: number, isSuspended = false): DowningDecision {
    const isNeeded = this.#unreachableSince.size > 0 || this.last.down.length > 0 || this.#downed.size > 0;
    const { isNew, wasUp } = this.#latestDowned;
    if (!this.last.needsLease) this.#mayInherit = wasUp && !isNew && this.#unreachableSince.size === 0;
    this.#latestDowned.isNew = false;
    if (!isNeeded && this.last !== NOTHING) this.standIn = undefined;
    const decision = isNeeded ? this.#context.strategy.decide(this.#view(self, leader, now)) : NOTHING;
    const isExposed = isNeeded && this.#missedSince !== undefined && (this.#wasHeld || decision.isContested === true);
    this.isUnproven = isExposed && [...this.#downed.keys()].some((node) => this.#silent.has(node));
    this.last = decision.down.length === 0 ? decision : this.#restrict(decision, self, isSuspended, now);
    const againInMs = this.#askForLease(this.last, isSuspended, now) - now;
    return againInMs < (this.last.reconsiderInMs ?? Infinity) ? { ...this.last, reconsiderInMs: againInMs } : this.last;
  }

  /** Whether the strategy would down this node if all missing members stayed away. */
  wouldLose(self: Member, now: number): boolean {
    const { missing, noticeMs, strategy } = this.#context;
    const unreachable = [...missing].map(([member, { since }]) => {
      const joiningSince = missing.joiningSince(member.node.id);
      const knownForMs = joiningSince === undefined ? undefined : FOR_GOOD_MS + now - joiningSince;
      return {
        member: { ...member, reachability: "unreachable" as const },
        forMs: FOR_GOOD_MS + now - since,
        knownForMs,
      };
    });
    const membership = new Membership([...this.#table.members(), ...unreachable.map(({ member }) => member)]);
    const leader = membership.withStatus("up").find(isAvailable);
    const isLeader = leader?.node.id === self.node.id;
    const { down } = strategy.decide({
      self,
      membership,
      leader,
      isLeader,
      unreachable,
      stableForMs: FOR_GOOD_MS,
      noticeMs,
    });
    return down.some(({ id }) => id === self.node.id);
  }

  /** Leaves out the members that this node must not down, whatever its strategy says. */
  #restrict(decision: DowningDecision, self: Member, isSuspended: boolean, now: number): DowningDecision {
    const { missing, strategy } = this.#context;
    const isSelf = ({ id }: UniqueNode) => id === self.node.id;
    const only = (keeps: (node: UniqueNode) => boolean) => ({ ...decision, down: decision.down.filter(keeps) });
    const isPresent = (member: Member) => member.status === "up" && missing.get(member.node.id) === undefined;
    // A node that is not up decides nothing, unless no member is left that could.
    if (self.upNumber === 0 && [...this.#table.members()].some(isPresent)) return only(isSelf);
    if (!strategy.keepsOneSide) return decision;
    // A losing side must not take members along that have just returned from the winning one.
    if (decision.down.some(isSelf)) return only((node) => isSelf(node) || !missing.isApart(node.id, now));
    if (isSuspended && strategy.lease === undefined) return only(isSelf);
    if (!missing.isFlickering(now)) return decision;
    const isGone = ({ id }: UniqueNode) => missing.hasEnded(id) || now - (missing.get(id)?.since ?? now) > FLICKER_MS;
    const because = "Many members have come and gone, so this node waits before it downs a silent one.";
    return decision.down.every(isGone) ? decision : { ...only(isGone), because, reconsiderInMs: LOOK_AGAIN_MS };
  }

  /** @returns when to ask again */
  #askForLease({ isLate, needsLease = false }: DowningDecision, isSuspended: boolean, now: number): number {
    const { formationLease, lease } = this.#context;
    if (lease === undefined) return Infinity;
    const needsProof = isLate === true && formationLease !== undefined && lease.standing.state !== "held";
    this.#lateAcquisition =
      needsProof && needsLease ? (this.#lateAcquisition ?? new LateAcquisition(formationLease)) : undefined;
    this.usesFormationLease = needsProof && (needsLease || isSuspended);
    // The member that decides for this side needs it, or the other side has won and does.
    if (this.usesFormationLease && !needsLease) formationLease?.want(false);
    const againAt = this.#lateAcquisition?.proceed(now) ?? Infinity;
    lease.want(needsLease && this.#lateAcquisition?.isProven !== false);
    return againAt;
  }

  #leaseView(now: number): DowningLeaseView | undefined {
    if (this.#lease === undefined) return undefined;
    const late = this.#lease.standing.state === "unused" ? this.#lateAcquisition : undefined;
    const { standing } = late ?? this.#lease;
    const isMissed = standing.state !== "unused" && standing.state !== "held";
    this.#missedSince = isMissed ? (this.#missedSince ?? now) : undefined;
    if (!isMissed) this.#wasHeld = standing.state === "held";
    if (this.#wasDenied && standing.state === "held") this.gotLateAt = now;
    this.#wasDenied = isMissed && (this.#wasDenied || standing.state !== "asking");
    let downedAt = -Infinity;
    for (const [node, at] of this.#downed) {
      const isBack = this.#table.livingAt(node) !== undefined;
      if (isBack && now - (this.#missedAt.get(node) ?? at) > REPLACED_MS) this.#returnedAt = now;
      if (isBack || now - at > REMEMBER_MS) this.#downed.delete(node);
      else downedAt = Math.max(downedAt, at);
    }
    const missedForMs = Math.max(0, now - (this.#missedSince ?? now) - (this.#lateAcquisition?.offerMs ?? 0));
    return {
      ...standing,
      missedForMs,
      standIn: this.standIn,
      isLost: isMissed && this.#wasHeld,
      isInherited: isMissed && this.#mayInherit,
      downedForMs: now - downedAt,
      returnedForMs: now - this.#returnedAt,
    };
  }

  #view(self: Member, leader: Member | undefined, now: number): DowningView {
    const { isGone, missing, noticeMs, table, takeoverMs = 0 } = this.#context;
    const unreachable = [...this.#unreachableSince].flatMap(([id, since]) => {
      const member = table.get(id);
      if (member === undefined) return [];
      const absence = missing.get(id);
      const joiningSince = missing.joiningSince(id);
      return {
        member,
        forMs: now - since,
        missingForMs: now - (absence?.since ?? since),
        // A node that stood still may have been downed by members that have been replaced since.
        hasEnded: missing.hasEnded(id) && !absence?.isAfterPause,
        isGone: isGone?.(id),
        knownForMs: joiningSince === undefined ? undefined : now - joiningSince,
      };
    });
    return {
      self,
      // Computed on demand: when a tenth of a large cluster fails, there is a decision for each of those members.
      get membership() {
        return table.snapshot;
      },
      leader,
      isLeader: leader?.node.id === self.node.id,
      unreachable,
      suspected: [...missing].flatMap(([member]) => (member.reachability === "reachable" ? member : [])),
      stableForMs: now - this.#stableSince,
      noticeMs,
      takeoverMs,
      lease: this.#leaseView(now),
    };
  }
}

/** Wraps a strategy of the user: if it fails, no member is downed, and it is called again after the next change. */
export function guardedDowning(strategy: DowningStrategy, logger: Logger): DowningStrategy {
  const { decidesWithinMs, keepsEachSide, keepsOneSide, lease, name } = strategy;
  return {
    name,
    lease,
    keepsOneSide,
    keepsEachSide,
    decidesWithinMs,
    decide(view) {
      try {
        const decision = strategy.decide(view);
        if (isDecision(decision)) return decision;
        disown(decision);
        throw new TypeError("it did not return { down: [node, …], because: text }");
      } catch (error) {
        logger.error({ strategy: name, err: error }, "the downing strategy failed; no member is downed");
        return {
          down: [],
          because: `The strategy ${name} failed, so no member is downed: ${describeThrown(error)}.`,
        };
      }
    },
  };
}

function isDecision(value: unknown): value is DowningDecision {
  const { down, reconsiderInMs, because } = (value ?? {}) as Partial<DowningDecision>;
  const isTime = reconsiderInMs === undefined || reconsiderInMs >= 0;
  return (
    isTime && typeof because === "string" && Array.isArray(down) && down.every((node) => typeof node?.id === "string")
  );
}
