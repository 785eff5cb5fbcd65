import { isLiving, type Member } from "../members/member.js";
import type { MembershipTable } from "../members/membership-table.js";
import { counts, type MissingMembers } from "../sides/missing-members.js";
import { type ClusterRecord, isListed, type Weight } from "./cluster-record.js";

/**
 * What a node may write into the cluster record, which lists the members in the registry.
 *
 * - `member`: it is listed and has been up. It accuses, objects, removes and admits.
 * - `guest`: it reaches such a member, and waits to be admitted.
 * - `successor`: it reaches no such member, and each listed node is either reachable or known to be down. It inherits
 *   the record, and admits itself and others.
 * - `outsider`: the record is empty, or lists a cluster that this node does not reach.
 */
export type Role = "member" | "guest" | "successor" | "outsider";

/**
 * This node's side of a possible partition: the members that it reaches. The rules ask it for the size of the side, and
 * for the role of this node in the record.
 */
export class OwnSide {
  readonly selfId: string;
  readonly table: MembershipTable;
  readonly missing: MissingMembers;

  constructor(selfId: string, table: MembershipTable, missing: MissingMembers) {
    this.selfId = selfId;
    this.table = table;
    this.missing = missing;
  }

  /** The members on this node's side: those that it reaches and that are not down, itself included. */
  get present(): Member[] {
    return [...this.table.members()].filter(({ node }) => this.has(node.id));
  }

  get weight(): Weight {
    const numbers = this.present.filter(counts).map(({ upNumber }) => upNumber);
    return { size: numbers.length, oldest: Math.min(...numbers) };
  }

  /**
   * By how many members this side outnumbers the missing ones. Negative for a minority, which has to wait longer before
   * it removes members.
   */
  get lead(): number {
    let lead = 0;
    for (const member of this.table.members()) if (counts(member)) lead += this.has(member.node.id) ? 1 : -1;
    return lead;
  }

  has(nodeId: string): boolean {
    const member = this.table.get(nodeId);
    return member !== undefined && isLiving(member) && this.missing.get(nodeId) === undefined;
  }

  isUp(nodeId: string): boolean {
    const member = this.table.get(nodeId);
    return member !== undefined && counts(member);
  }

  /** Whether this node knows that a node is down, or has been removed. */
  isGone(nodeId: string): boolean {
    return this.table.get(nodeId)?.status === "down" || this.table.tombstones.has(nodeId);
  }

  roleIn(record: ClusterRecord | undefined): Role {
    if (record === undefined || record.members.length === 0) return "outsider";
    if (this.isUp(this.selfId) && isListed(record, this.selfId)) return "member";
    if (record.members.some(({ id }) => this.has(id) && this.isUp(id))) return "guest";
    return record.members.every(({ id }) => this.has(id) || this.isGone(id)) ? "successor" : "outsider";
  }

  /**
   * This node's place in the order in which the nodes of a side try to write the record, from 0. They take turns so
   * that their writes rarely conflict. The leader comes first. The others follow by id, an order that does not put the
   * nodes of one zone together.
   */
  rank(leaderId: string | undefined): number {
    const { selfId } = this;
    if (leaderId === selfId) return 0;
    const peers = this.isUp(selfId) ? this.present.filter(counts) : this.present;
    return peers.filter(({ node }) => node.id === leaderId || node.id < selfId).length;
  }
}
