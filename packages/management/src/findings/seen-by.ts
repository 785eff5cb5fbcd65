import type { ClusterExplanation } from "@rollcall/cluster";
import { addressOf } from "@rollcall/core/internal";
import type { MemberReport, MembersReport, NodesReport } from "../reports.js";
import type { ClusterReport } from "./cluster-report.js";
import { silentIdsOf } from "./silence.js";
import { idOf } from "./text.js";

/**
 * The cluster as the node sees it that has responded to `GET /nodes`. A second request, such as for `/members`, cannot
 * complete that picture, because a load balancer may pass it to another node.
 */
export function clusterReportOf({ leftOut, nodes: reports }: NodesReport): ClusterReport {
  // The report of the responding node comes first, and always has an explanation.
  return { cluster: membersOf(reports[0]?.explanation as ClusterExplanation), reports, leftOut };
}

/** The same for a client that has asked for the members first. It keeps them, unless another node has sent the reports. */
export function withReports(cluster: MembersReport, report: NodesReport): ClusterReport {
  const { leftOut, nodes: reports } = report;
  const { self = cluster.self } = reports[0]?.explanation ?? {};
  return self === cluster.self ? { cluster, reports, leftOut } : clusterReportOf(report);
}

/** The members as the explained node sees them. */
export function membersOf(explanation: ClusterExplanation): MembersReport {
  const { converged, isClient, leader: address, members, self } = explanation;
  const leader = members.find(({ node, status }) => addressOf(node) === address && status !== "down")?.node ?? address;
  const silent = new Set(silentIdsOf(explanation));
  const reports = members.map((member) => ({
    ...member,
    address: addressOf(member.node),
    isLeader: member.node === leader,
    isSelf: member.node === self,
    ...(isClient && member.node === self && { isClient }),
    ...(member.reachability === "reachable" && silent.has(idOf(member.node)) && { isSilent: true }),
  }));
  return { self, ...(leader && { leader }), converged, members: reports as MemberReport[] };
}
