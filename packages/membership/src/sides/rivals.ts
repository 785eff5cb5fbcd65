import type { Accuser, Side } from "../connections/handshake/handshake-message.js";
import { isLiving } from "../members/member.js";
import type { MembershipEntry } from "../members/membership-entry.js";
import type { MembershipTable } from "../members/membership-table.js";
import { compareNodes, type UniqueNode } from "../members/node.js";
import type { DowningStrategy } from "../settings/downing-strategy.js";
import { counts, type MissingMembers } from "./missing-members.js";

/**
 * `removed`: this node's own cluster has removed it. `lost` and `won`: there are two clusters, and that of this node
 * shuts down or stays. `open`: it cannot tell yet.
 */
export type Meeting = "removed" | "lost" | "won" | "open";

export interface RivalsContext {
  readonly self: UniqueNode;
  readonly table: MembershipTable;
  readonly missing: MissingMembers;
  readonly strategy: DowningStrategy;
  /** Whether a node is known to have another strategy. */
  readonly decidesOtherwise: (nodeId: string) => boolean;
}

/**
 * Decides whose verdicts count when a partition heals after one side, or each, has downed members of the other.
 * If both sides went on, the larger one stays with all its members, or of equal ones that with the lowest address.
 *
 * - The first handshake between two clusters tells both nodes the size of the other cluster. Only members that are up
 *   count. The node of the smaller cluster tells its members, and all of them shut down.
 * - A new node inherits the latest 1,024 tombstones of the cluster that it joins first, so it does not connect the two.
 * - If the network heals while the sides are downing each other, the larger side ignores the verdicts of members that
 *   it has missed in the last 10 s, and downs those that have downed one of its own. For that, a smaller side downs
 *   silent members only 4 s + `afterMs` after it has missed them.
 */
export class Rivals {
  /** Whether this node has lost its last peer while its own machine had no network. It then yields to any other side. */
  wasOffline = false;
  readonly #context: RivalsContext;

  constructor(context: RivalsContext) {
    this.#context = context;
  }

  side(now: number): Side {
    const { missing, self } = this.#context;
    const side = this.#sideOf((id) => id === self.id || !missing.isApart(id, now));
    return this.wasOffline && side.members === 1 ? { ...side, members: 0 } : side;
  }

  /**
   * What to do with the news that a member is down or removed.
   *
   * @returns `rival` if the sender has to go down instead
   */
  weigh(fromId: string, { node }: MembershipEntry, now: number): "believe" | "ignore" | "rival" {
    const { missing, self, table } = this.#context;
    if (table.get(node.id)?.status !== "up" || !table.get(self.id)?.upNumber) return "believe";
    if (missing.get(node.id) !== undefined) return "believe";
    // A new node may have met both sides.
    if (!table.get(fromId)?.upNumber) return "ignore";
    return !missing.isApart(node.id, now) && this.#outweighs(fromId, now) ? "rival" : "believe";
  }

  /** Whether the members of an unknown node are another cluster: one of them was removed here, and is up there. */
  isOtherCluster(fromId: string, entries: readonly MembershipEntry[]): boolean {
    const { self, table } = this.#context;
    if (table.get(fromId) !== undefined || !table.get(self.id)?.upNumber) return false;
    const up = new Set(entries.filter(({ status }) => status === "up").map(({ node }) => node.id));
    return up.has(fromId) && !up.has(self.id) && [...up].some((id) => this.#hasRemoved(id));
  }

  /** The same by the tombstones of an unknown node: one of them is up here. */
  hasRemovedMembers(fromId: string, tombstones: readonly string[]): boolean {
    const { self, table } = this.#context;
    if (table.get(fromId) !== undefined || !table.get(self.id)?.upNumber) return false;
    return tombstones.some((id) => table.get(id)?.status === "up");
  }

  /** What follows if a node says in a handshake that it has removed this one. */
  meet({ nodeId, side: theirs }: Accuser, now: number): Meeting {
    const { missing, strategy, table } = this.#context;
    const accuser = table.get(nodeId);
    if (accuser !== undefined && counts(accuser)) return this.#outweighs(nodeId, now) ? "won" : "removed";
    const isMutual = this.#hasRemoved(nodeId);
    const lowest = table.get(theirs.lowest.id);
    // The two sides have members in common, whose gossip settles it.
    if (lowest !== undefined && counts(lowest) && !missing.isApart(lowest.node.id, now)) {
      return isMutual ? "open" : "removed";
    }
    // The accuser has joined after the removal. Until this node has decided about the missing members, it is no cluster.
    if (!isMutual && [...missing].some(([member]) => counts(member)))
      return strategy.keepsEachSide ? "open" : "removed";
    return isLarger(this.side(now), theirs) ? "won" : "lost";
  }

  /** Whether a member has decided on another side that went on by itself, and is smaller than this one. */
  #outweighs(nodeId: string, now: number): boolean {
    const { decidesOtherwise, missing, strategy } = this.#context;
    if (!missing.isApart(nodeId, now) || missing.get(nodeId)?.isAfterPause) return false;
    if (!strategy.keepsEachSide && !decidesOtherwise(nodeId)) return false;
    return isLarger(
      this.side(now),
      this.#sideOf((id) => missing.isApart(id, now) && !missing.hasEnded(id)),
    );
  }

  #sideOf(includes: (nodeId: string) => boolean): Side {
    const { self, table } = this.#context;
    const members = [...table.snapshot].filter((member) => counts(member) && includes(member.node.id));
    return { lowest: members[0]?.node ?? self, members: members.length };
  }

  #hasRemoved(nodeId: string): boolean {
    const { table } = this.#context;
    const member = table.get(nodeId);
    return member === undefined ? table.tombstones.has(nodeId) : !isLiving(member);
  }
}

export function isLarger(one: Side, other: Side): boolean {
  return one.members === other.members ? compareNodes(one.lowest, other.lowest) <= 0 : one.members > other.members;
}
