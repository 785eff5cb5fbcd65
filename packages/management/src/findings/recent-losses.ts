import { addressOf, count } from "@rollcall/core/internal";
import type { LossReport } from "../reports.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { causeOf } from "./history.js";
import { lastStateText, lossesOf, missedAt, processText } from "./processes.js";
import { clockTime } from "./text.js";

/** The number of losses that the finding describes. */
const DESCRIBED = 5;
const HAPPENED = { ended: "ended at", silent: "stopped responding before", unknown: "was found missing at" };

/**
 * The losses of the last hour. They are a notice, because a script that checks the cluster must not stop the deploy that
 * repairs their cause.
 *
 * @param reported the nodes that have a finding of their own
 */
export function recentLosses(clusterReport: ClusterReport, reported: readonly string[]): Finding[] {
  const all = clusterReport.reports.flatMap(lossesOf);
  const losses = [...Map.groupBy(all, ({ node }) => node)]
    .filter(([node]) => !reported.includes(node) && causeOf(clusterReport, node) !== "left")
    .flatMap(([, same]) => same.find(({ cause }) => cause === "ended") ?? same.slice(0, 1))
    .map((loss) => ({ ...loss, at: missedAt(clusterReport, loss.node) }))
    .sort((a, b) => b.at - a.at);
  if (losses.length === 0) return [];
  return [
    {
      code: "RECENT_CRASHES",
      severity: "notice",
      what: `${count(losses.length, "member")} crashed or stopped responding in the last hour.`,
      todo: "Read the last log lines of each process, and check whether it was killed for its memory. For a planned stop, use gracefulShutdown.",
      more: losses.slice(0, DESCRIBED).map(describe).join(" "),
    },
  ];
}

function describe({ at, cause, load, node, process }: LossReport & { readonly at: number }): string {
  const name = process === undefined ? addressOf(node) : `${addressOf(node)} (${processText(process)})`;
  return `${name} ${HAPPENED[cause]} ${clockTime(at)}${lastStateText(load)}.`;
}
