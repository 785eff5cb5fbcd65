import { isSupervised } from "../combinators/supervision-status.js";
import type { DiscoveryError } from "../contract/discovery-error.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import type { SessionRequest } from "../define/discovery-definition.js";
import type { Clock } from "../runtime/clock.js";
import { onAbort } from "../runtime/detached.js";

/** A session that ends so soon after it has reported a lost connection ends for the same reason. */
const SAME_OUTAGE_MS = 30_000;

type Source = ServiceDiscovery & { readonly sources?: readonly Source[] };

/**
 * Each attempt to reconnect can report an outage again. Passes on the first report of each supervised source. Also
 * reports each outage of a combinator's source, which the combinator hides while another source works.
 */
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
    let isFailing = false;
    const unwatch = source.watchStatus(({ failures, lastError, state }) => {
      const isOld = clock.now() > (reportedAt.get(source) ?? Infinity) + SAME_OUTAGE_MS;
      if (state === "live" || (state === "retrying" && failures === 1 && isOld)) reportedAt.delete(source);
      // Only a listing ends an outage. While all sources fail, the combinator closes them and opens them again.
      if (state === "live") isFailing = false;
      if (source === root || isFailing || failures === 0 || lastError === undefined) return;
      isFailing = true;
      reportOnce(lastError, source);
    });
    onAbort(signal, unwatch);
  };
  const reportOnce = (problem: DiscoveryError, source: Source) => {
    if (problem.code === "UNAVAILABLE" || problem.code === "TIMED_OUT") {
      if (reportedAt.has(source)) return;
      reportedAt.set(source, clock.now());
    }
    report(problem);
  };
  visit(root, root);
  return (problem) => reportOnce(problem, supervisors.get(problem.adapter) ?? root);
}
