import { isSupervised } from "../combinators/supervision-status.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import type { SessionRequest } from "../define/discovery-definition.js";
import type { Clock } from "../runtime/clock.js";
import { onAbort } from "../runtime/detached.js";

/** A session that ends so soon after it has reported a lost connection ends for the same reason. */
const SAME_OUTAGE_MS = 30_000;

type Source = ServiceDiscovery & { readonly sources?: readonly Source[] };

/** Each attempt to reconnect can report an outage again. Passes on the first report of each supervised source. */
export function oncePerOutage(
  root: Source,
  { report, signal }: SessionRequest,
  clock: Clock,
): SessionRequest["report"] {
  const supervisors = new Map<string | undefined, Source>();
  const reportedAt = new Map<Source, number>();
  const visit = (source: Source, above: Source) => {
    const supervisor = isSupervised(source) ? source : above;
    supervisors.set(source.name, supervisor);
    for (const each of source.sources ?? []) visit(each, supervisor);
    if (!isSupervised(source)) return;
    const unwatch = source.watchStatus(({ failures, state }) => {
      const isOld = clock.now() > (reportedAt.get(source) ?? Infinity) + SAME_OUTAGE_MS;
      if (state === "live" || (state === "retrying" && failures === 1 && isOld)) reportedAt.delete(source);
    });
    onAbort(signal, unwatch);
  };
  visit(root, root);
  return (problem) => {
    if (problem.code === "UNAVAILABLE" || problem.code === "TIMED_OUT") {
      const source = supervisors.get(problem.adapter) ?? root;
      if (reportedAt.has(source)) return;
      reportedAt.set(source, clock.now());
    }
    report(problem);
  };
}
