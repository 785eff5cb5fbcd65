import type { ClusterSystem, Member, SnapshotEvent } from "@rollcall/cluster";
import { silentIdsOf } from "../findings/silence.js";
import type { MemberReport, MembersReport } from "../reports.js";

/**
 * The members as this node sees them.
 *
 * @param state default: the current one
 */
export function membersReport(
  { cluster }: ClusterSystem,
  { leader, membership }: Pick<SnapshotEvent, "leader" | "membership"> = cluster,
): MembersReport {
  const explanation = cluster.explain();
  const silent = new Set(silentIdsOf(explanation));
  return {
    self: cluster.self.toString(),
    ...(leader === undefined ? {} : { leader: leader.node.toString() }),
    converged: explanation.converged,
    members: [...membership].map((member) => ({
      ...memberReport(member, cluster.self.id, leader?.node.id),
      ...(explanation.isClient && member.node.id === cluster.self.id && { isClient: true }),
      ...(member.reachability === "reachable" && silent.has(member.node.id) && { isSilent: true }),
    })),
  };
}

/** @param leaderId the node id of the leader */
export function memberReport(member: Member, selfId: string, leaderId: string | undefined): MemberReport {
  const { node, status, reachability, attributes, process } = member;
  return {
    node: node.toString(),
    address: node.address,
    status,
    reachability,
    isLeader: node.id === leaderId,
    isSelf: node.id === selfId,
    ...(attributes && { attributes }),
    ...(process && { process }),
  };
}
