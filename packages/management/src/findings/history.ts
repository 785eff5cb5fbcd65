import type { ClusterExplanation } from "@rollcall/cluster";
import type { NodeReport } from "../reports.js";
import type { ClusterReport } from "./cluster-report.js";

type RecentChange = ClusterExplanation["changes"][number];

/** Why a member is down or unreachable. */
export type Cause = NonNullable<RecentChange["cause"]>;

/** A change of the cluster with its time, by the clock of the node that saw it. */
export interface PastChange {
  readonly at: number;
  readonly node: string | undefined;
  readonly change: RecentChange["change"];
  readonly cause?: Cause | undefined;
}

/** Members can know different causes. An earlier one here rests on better evidence. */
const CAUSES: readonly Cause[] = ["left", "ended", "silent", "downed"];
/** Singletons and entities may still be moving for this long after a change, in milliseconds. */
const SETTLING_MS = 10_000;

/** What the member that has run longest has seen, newest first. This node may have restarted a moment ago. */
export function historyOf({ reports }: ClusterReport): readonly PastChange[] {
  const oldest = reports
    .filter(({ explanation }) => explanation !== undefined)
    .reduce<NodeReport | undefined>(
      (best, report) => ((best?.uptimeMs ?? -1) >= (report.uptimeMs ?? 0) ? best : report),
      undefined,
    );
  return pastOf(oldest);
}

/** What one node has seen, newest first. */
export function pastOf(report: NodeReport | undefined): PastChange[] {
  return changesOf(report).map(({ agoMs, ...change }) => ({ at: (report?.at ?? 0) - agoMs, ...change }));
}

/** Why a node is down or unreachable, by the best evidence of all members. Undefined if no member has seen that. */
export function causeOf({ reports }: ClusterReport, node: string): Cause | undefined {
  const isAbout = (each: RecentChange) => each.node === node && each.change !== "leading" && each.change !== "removed";
  const known = reports.map((report) => changesOf(report).find(isAbout)?.cause);
  return CAUSES.find((cause) => known.includes(cause));
}

/** Whether a member fails to respond, or the members have changed a moment ago. Ownership waits for both. */
export function isUnsettled({ reports }: ClusterReport): boolean {
  return reports.some(
    (report) =>
      report.error?.code === "NO_ANSWER" ||
      (report.explanation?.failureDetector.doubts.length ?? 0) > 0 ||
      changesOf(report).some(({ agoMs }) => agoMs < SETTLING_MS),
  );
}

/** Newest first. */
export function changesOf(report: NodeReport | undefined): readonly RecentChange[] {
  return report?.explanation?.changes ?? [];
}
