import type { ClusterReport } from "../../../findings/cluster-report.js";
import { clusterReportOf } from "../../../findings/seen-by.js";
import type { KeysReport, NodesReport } from "../../../reports.js";
import type { Access } from "./access.js";

/** The node itself waits up to 2 s for the others. */
const TIME_LIMIT_MS = 8_000;
/** How many requests one look may take. */
const ATTEMPTS = 3;

/** What one node has said of the cluster in one response. */
export interface Picture {
  readonly clusterReport: ClusterReport;
  readonly keys: KeysReport | undefined;
  /** By the clock of the browser. */
  readonly receivedAt: number;
}

/**
 * Asks for the state of the cluster. During a deploy, a load balancer can pass a request to a node that has not joined
 * yet, is leaving, has ended, or has another token. Such a node cannot speak for the cluster, so the request is repeated
 * for another node. If no member responds, the result is the word of a node that is no member.
 *
 * @throws the last failure if no node has responded
 */
export async function look(access: Access): Promise<Picture> {
  const signal = AbortSignal.timeout(TIME_LIMIT_MS);
  let picture: Picture | undefined;
  let failure: unknown;
  for (let attempt = 0; attempt < ATTEMPTS && !signal.aborted; attempt++) {
    try {
      const report = await access.read<NodesReport>("nodes?keys=true", signal);
      picture = { clusterReport: clusterReportOf(report), keys: report.keys, receivedAt: Date.now() };
      const { isClient, status } = report.nodes[0]?.explanation ?? {};
      if (status === "up" || isClient) break;
    } catch (error) {
      failure = error;
    }
  }
  if (picture === undefined) throw failure;
  return picture;
}
