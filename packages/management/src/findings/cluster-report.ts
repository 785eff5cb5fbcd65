import type { MembersReport, NodeReport } from "../reports.js";
import type { FindingCode } from "./codes.js";

/**
 * - `critical`: members do not work together
 * - `warning`: the members do, but something else needs attention
 * - `notice`: passes by itself, or is planned
 */
export type Severity = "critical" | "warning" | "notice";

export const SEVERITIES: readonly Severity[] = ["critical", "warning", "notice"];

/** Something that the engineer on call should know. */
export interface Finding {
  /** Stays the same in later releases, unlike the sentences. */
  readonly code: FindingCode;
  /** The codes of further findings that this one stands for, such as the effects of an outage. */
  readonly includes?: readonly FindingCode[];
  readonly severity: Severity;
  /** What is wrong, as one sentence. Without figures that change all the time, because screen readers read it aloud. */
  readonly what: string;
  readonly todo: string;
  /** Figures, or what the cluster will do by itself. */
  readonly more?: string | undefined;
  /** The entity that it is about, and the command that shows it. */
  readonly entity?: { readonly type: string; readonly key: string };
  readonly command?: string;
}

/** The cluster as one node reports it. */
export interface ClusterReport {
  readonly cluster: MembersReport;
  /** Of this node and the other members. In large clusters, some are left out. */
  readonly reports: readonly NodeReport[];
  readonly leftOut: number;
}

/** Whether each member has reported, so that sums over the reports describe the whole cluster. */
export function isComplete({ leftOut, reports }: ClusterReport): boolean {
  return leftOut === 0 && reports.every(({ explanation }) => explanation !== undefined);
}

export function reportOf({ reports }: ClusterReport, node: string): NodeReport | undefined {
  return reports.find((report) => report.node === node);
}
