import type { ClusterReport } from "../../../findings/cluster-report.js";
import { clusterReportOf } from "../../../findings/seen-by.js";
import type { KeysReport, NodesReport } from "../../../reports.js";

/** The node itself waits up to 2 s for the others. */
const TIME_LIMIT_MS = 8_000;
/**
 * A request that takes this long, and this many times as long as the last one, has probably gone to a node that hangs. So
 * another one is sent beside it.
 */
const PATIENCE = { leastMs: 3_000, factor: 1.5 };
/** How many requests one look may take. */
const ATTEMPTS = 3;

/** How long the last request took. At first, and after a failed look, the link may be too slow for two requests at a time. */
let lastMs = TIME_LIMIT_MS;

/** What one node has said of the cluster in one response. */
export interface Picture {
  readonly clusterReport: ClusterReport;
  readonly keys: KeysReport | undefined;
  /** By the clock of the browser. */
  readonly receivedAt: number;
}

/** What a look needs of `Access`. */
interface Reader {
  read<Report>(path: string, signal: AbortSignal): Promise<Report>;
}

/**
 * Asks for the state of the cluster. During a deploy, a load balancer can pass a request to a node that has not joined
 * yet, is leaving, has ended, or has another token. Such a node cannot speak for the cluster, so the request is repeated
 * for another node. If no member responds, the result is the word of a node that is no member.
 *
 * @throws the last failure if no node has responded
 */
export async function look(access: Reader): Promise<Picture> {
  const done = new AbortController();
  const signal = AbortSignal.any([done.signal, AbortSignal.timeout(TIME_LIMIT_MS)]);
  const open = new Set<Promise<void>>();
  let picture: Picture | undefined;
  let failure: unknown;
  const ask = async () => {
    const sentAt = performance.now();
    const report = await access.read<NodesReport>("nodes?keys=true", signal);
    lastMs = performance.now() - sentAt;
    picture = { clusterReport: clusterReportOf(report), keys: report.keys, receivedAt: Date.now() };
    const { isClient, status } = report.nodes[0]?.explanation ?? {};
    if (status === "up" || isClient) done.abort();
  };
  for (let attempt = 0; attempt < ATTEMPTS && !signal.aborted; attempt++) {
    const request: Promise<void> = ask()
      .catch((error: unknown) => {
        failure = error;
      })
      .finally(() => open.delete(request));
    const patienceMs = Math.max(PATIENCE.leastMs, PATIENCE.factor * lastMs);
    await Promise.race([...open.add(request), new Promise((resolve) => setTimeout(resolve, patienceMs))]);
  }
  await Promise.all(open);
  if (picture !== undefined) return picture;
  lastMs = TIME_LIMIT_MS;
  throw failure;
}
