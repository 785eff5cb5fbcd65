import type { MemberAttributes } from "./member-attributes.js";
import type { MemberProcess } from "./member-process.js";
import type { UniqueNode } from "./node.js";

/** The statuses of a member in their order. A status never moves back. */
export const MEMBER_STATUSES = Object.freeze(["joining", "up", "leaving", "down", "removed"] as const);

export type MemberStatus = (typeof MEMBER_STATUSES)[number];

/** The failure detector's view of a member. It can change both ways, and each node has its own. */
export type Reachability = "reachable" | "unreachable";

/** One incarnation of a node with its status. Immutable. */
export interface Member {
  readonly node: UniqueNode;
  readonly status: MemberStatus;
  readonly reachability: Reachability;
  /**
   * The position in which the member became `up`, from 1; 0 before that. A lower number means an older member. The
   * leader assigns the numbers. They are unique within a cluster that was never partitioned. Numbers are skipped if
   * an unreachable leader may have assigned them.
   */
  readonly upNumber: number;
  /**
   * What the node says about itself, from its first status on. Undefined if it says nothing. Attributes never change.
   */
  readonly attributes?: MemberAttributes;
  /** The process that runs the node. Undefined in simulations. */
  readonly process?: MemberProcess;
}

/** The position of a status in `MEMBER_STATUSES`, from 0. */
export function statusRank(status: MemberStatus): number {
  return MEMBER_STATUSES.indexOf(status);
}

export function isLiving(member: Member): boolean {
  return member.status !== "down" && member.status !== "removed";
}

/** Whether this node can reach the member and it has not been downed. Others cannot answer. */
export function isAvailable(member: Member): boolean {
  return member.reachability === "reachable" && isLiving(member);
}

/** Members move only forward and may skip statuses, but only a member that is down can be removed. */
export function canMove(from: MemberStatus, to: MemberStatus): boolean {
  return to === "removed" ? from === "down" : statusRank(to) > statusRank(from);
}

/**
 * A member joined, changed its status or was removed. If `from` equals `to`, only its `upNumber` changed, which
 * happens when two clusters that formed separately merge, or its `attributes` have arrived.
 */
export interface MembershipChange {
  readonly kind: "membership";
  readonly member: Member;
  /** Undefined if the member is new to this node. */
  readonly from: MemberStatus | undefined;
  readonly to: MemberStatus;
}

/** The failure detector of this node changed the reachability of a member. */
export interface ReachabilityChange {
  readonly kind: "reachability";
  readonly member: Member;
}

/** This node sees another leader than before, or none. */
export interface LeadershipChange {
  readonly kind: "leadership";
  readonly from: Member | undefined;
  readonly to: Member | undefined;
}

export type MemberChange = MembershipChange | ReachabilityChange;
export type ClusterChange = MemberChange | LeadershipChange;
