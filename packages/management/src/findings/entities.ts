import type { EntityTypeExplanation } from "@rollcall/cluster/internal";
import { addressOf, count } from "@rollcall/core/internal";
import type { NodeReport } from "../reports.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { isUnsettled } from "./history.js";
import { extensionsOf } from "./reported.js";
import { enumerate } from "./text.js";

/** The entities of one type, as all members report them. */
export interface EntitySummary {
  readonly type: string;
  readonly live: number;
  /** Number of nodes that can own entities of the type. */
  readonly hosts: number;
  readonly waitingCalls: number;
  readonly problem: string | undefined;
}

export function findEntities({ reports }: ClusterReport): EntitySummary[] {
  const byType = Map.groupBy(reports.flatMap(entitiesOf), ({ type }) => type);
  return [...byType].map(([type, known]) => {
    const awaited = [...new Set(known.flatMap(({ host }) => host?.waitingFor ?? []))].map(addressOf);
    const [problem] = known.flatMap((each) => [
      ...(each.problem ? [each.problem] : []),
      ...(each.host?.problems ?? []),
    ]);
    return {
      type,
      live: known.reduce((sum, { host }) => sum + (host?.live ?? 0), 0),
      hosts: known.filter(({ host }) => host !== undefined).length,
      waitingCalls: known.reduce((sum, each) => sum + (each.waitingCalls ?? 0) + (each.host?.waitingCalls ?? 0), 0),
      problem: problem ?? (awaited.length > 0 ? `wait for ${enumerate(awaited)}` : undefined),
    };
  });
}

/** What one node reports, by type. */
export function entitiesOf({ explanation }: NodeReport): (EntityTypeExplanation & { readonly type: string })[] {
  return Object.entries(extensionsOf(explanation).entities ?? {}).map(([type, reported]) => ({ ...reported, type }));
}

export function entityFindings(clusterReport: ClusterReport): Finding[] {
  const failing = clusterReport.reports
    .flatMap(entitiesOf)
    .filter(({ problem, host }) => problem || host?.problems?.length);
  const hasFailed = (type: string) => failing.some((each) => each.type === type);
  // A wait for members follows from a change or a loss, which has its own finding.
  const onlyWaits = (type: string) => isUnsettled(clusterReport) && !hasFailed(type);
  return findEntities(clusterReport)
    .filter(({ problem, waitingCalls }) => problem !== undefined && waitingCalls > 0)
    .map(({ type, problem, waitingCalls }) => ({
      code: "ENTITIES_UNAVAILABLE",
      severity: onlyWaits(type) ? "notice" : "warning",
      what: `Some entities of the type ${type} are not available: ${problem}.`,
      todo: hasFailed(type)
        ? "Correct that cause, if it lasts. The log of the nodes that host the type has more."
        : "Bring back the awaited members, or down them. Otherwise read the log of the nodes that host the type.",
      more: `${count(waitingCalls, "call waits", "calls wait")} for them.`,
    }));
}
