import type { MemberProcess } from "@rollcall/cluster";
import { addressOf } from "@rollcall/core/internal";
import type { LossReport, NodeReport } from "../reports.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { isHeapFull } from "./strain.js";
import { enumerate } from "./text.js";

/** `pid 4711 on web-1` */
export function processText({ hostname, pid }: MemberProcess): string {
  return `pid ${pid} on ${hostname}`;
}

/** What a lost member has last said of its load, as the end of a sentence. */
export function lastStateText(load: LossReport["load"]): string {
  if (load === undefined) return "";
  return isHeapFull(load) ? ", with a heap near its limit" : ", with a blocked event loop";
}

export function lossesOf({ explanation, losses }: NodeReport): readonly LossReport[] {
  return losses ?? explanation?.losses ?? [];
}

/** When the first member missed a node that was lost. Infinity if no member reports that loss. */
export function missedAt({ reports }: ClusterReport, node: string): number {
  const timesOf = (report: NodeReport) =>
    lossesOf(report).flatMap((loss) => (loss.node === node ? (loss.at ?? (report.at ?? 0) - loss.agoMs) : []));
  return Math.min(...reports.flatMap(timesOf));
}

/** Adds to a finding which processes these members are, or were. */
export function withProcesses(
  finding: Finding,
  nodes: readonly string[],
  { cluster, reports }: ClusterReport,
): Finding {
  const known: Pick<LossReport, "load" | "node" | "process">[] = [...reports.flatMap(lossesOf), ...cluster.members];
  const names = nodes.flatMap((node) => {
    const { load, process } = known.find((each) => each.node === node && each.process !== undefined) ?? {};
    return process === undefined ? [] : `${addressOf(node)} is ${processText(process)}${lastStateText(load)}`;
  });
  return names.length === 0 ? finding : { ...finding, more: `${enumerate(names)}. ${finding.more ?? ""}`.trimEnd() };
}
