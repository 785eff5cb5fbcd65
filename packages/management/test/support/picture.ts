import type { ClusterSystem } from "@rollcall/cluster";
import type { SimulatedCluster } from "@rollcall/testkit";
import type { ClusterReport } from "../../src/findings/cluster-report.js";
import { membersReport } from "../../src/nodes/members-report.js";
import type { NodeReport } from "../../src/reports.js";

/** What a page receives from a node of a simulated cluster. Members that the node has no way to do not answer. */
export function pictureFrom(world: SimulatedCluster, system: ClusterSystem): ClusterReport {
  const cluster = membersReport(system);
  const { host } = system.cluster.self;
  const reports = [...system.cluster.membership].map(({ node }): NodeReport => {
    const other = world.running.find(({ cluster: { self } }) => self.id === node.id);
    const isCut = world.network.isCut(host, node.host) || world.network.isCut(node.host, host);
    if (other === undefined || isCut) {
      return { node: node.toString(), error: { code: "NO_ANSWER", message: `${node.address} did not respond.` } };
    }
    return { node: node.toString(), at: Date.now(), uptimeMs: 60_000, explanation: other.cluster.explain() };
  });
  return { cluster, reports, leftOut: 0 };
}
