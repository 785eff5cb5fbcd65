import { type Digest, hashText } from "./digest.js";
import { type Member, statusRank } from "./member.js";

/**
 * The state of one member as gossip carries it. Entries of the same node form a lattice: merging takes the later
 * status and the lower number. The result does not depend on the order or the number of deliveries (a state-based
 * CRDT; Shapiro et al., "Conflict-free Replicated Data Types", SSS 2011, section 2.2).
 */
export type MembershipEntry = Pick<Member, "node" | "status" | "upNumber" | "attributes" | "process">;

/**
 * Whether merging `news` changes `known`, an entry of the same node id. An entry with an earlier status can still
 * carry an unknown number. If it were ignored, the result would depend on the order of delivery.
 */
export function supersedes(news: MembershipEntry, known: MembershipEntry): boolean {
  if (statusRank(news.status) > statusRank(known.status)) return true;
  const { address } = known.node;
  if (haveDifferentAddresses(news, known) && (statusRank(known.status) < DOWN || news.node.address < address))
    return true;
  if (news.attributes !== undefined && known.attributes === undefined) return true;
  return news.upNumber !== 0 && (known.upNumber === 0 || news.upNumber < known.upNumber);
}

/**
 * The least entry that contains both. `b` is the known one: its attributes stay the same object. Two processes with one
 * id cannot be told apart, so that id becomes down, at the lower of the two addresses. Every node that hears of both gets
 * this result, in any order.
 */
export function mergeEntries(a: MembershipEntry, b: MembershipEntry): MembershipEntry {
  const later = statusRank(a.status) >= statusRank(b.status) ? a : b;
  const upNumber = Math.min(a.upNumber || b.upNumber, b.upNumber || a.upNumber);
  const attributes = b.attributes ?? a.attributes;
  const process = b.process ?? a.process;
  const common = { upNumber, ...(attributes && { attributes }), ...(process && { process }) };
  if (!haveDifferentAddresses(a, b)) return { node: later.node, status: later.status, ...common };
  const node = a.node.address < b.node.address ? a.node : b.node;
  return { node, status: statusRank(later.status) < DOWN ? "down" : later.status, ...common };
}

/** Whether two entries with the same node id describe two processes. */
export function haveDifferentAddresses(a: MembershipEntry, b: MembershipEntry): boolean {
  return a.node.address !== b.node.address;
}

const DOWN = statusRank("down");

/** Without the attributes and the process, because they never change. */
export function hashEntry(entry: MembershipEntry): Digest {
  return hashText(`${entry.node.id} ${entry.node.address} ${statusRank(entry.status)} ${entry.upNumber}`);
}
