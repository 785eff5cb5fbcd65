import type { MemberProcess } from "@rollcall/cluster";
import { addressOf } from "@rollcall/core/internal";
import type { LossReport, NodeReport } from "../reports.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { enumerate } from "./text.js";

/** `pid 4711 on web-1` */
export function processText({ hostname, pid }: MemberProcess): string {
  return `pid ${pid} on ${hostname}`;
}

export function lossesOf({ explanation, losses }: NodeReport): readonly LossReport[] {
  return losses ?? explanation?.losses ?? [];
}

/** Adds to a finding which processes these members are, or were. */
export function withProcesses(
  finding: Finding,
  nodes: readonly string[],
  { cluster, reports }: ClusterReport,
): Finding {
  const known = [...cluster.members, ...reports.flatMap(lossesOf)];
  const names = nodes.flatMap((node) => {
    const process = known.find((each) => each.node === node && each.process !== undefined)?.process;
    return process === undefined ? [] : `${addressOf(node)} is ${processText(process)}`;
  });
  return names.length === 0 ? finding : { ...finding, more: `${enumerate(names)}. ${finding.more ?? ""}`.trimEnd() };
}
