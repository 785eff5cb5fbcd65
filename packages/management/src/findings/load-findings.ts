import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { enumerate, latency } from "./text.js";

/** A node whose timers are later than this may be taken for dead. */
const SLOW_MS = 250;

/** Members that work badly, or give no report. */
export function loadFindings(clusterReport: ClusterReport): Finding[] {
  return [...unmanagedMembers(clusterReport), ...slowMembers(clusterReport)];
}

function unmanagedMembers({ reports }: ClusterReport): Finding[] {
  const unmanaged = reports.filter(({ error }) => error?.code === "NO_MANAGEMENT");
  if (unmanaged.length === 0) return [];
  const what = `There is no report from ${enumerate(unmanaged.map(({ node }) => addressOf(node)))}.`;
  return [
    { code: "NO_REPORT", severity: "notice", what, todo: "Use @rollcall/management in the programs of all members." },
  ];
}

function slowMembers({ reports }: ClusterReport): Finding[] {
  const slow = reports
    .filter(({ eventLoopDelayMs = 0 }) => eventLoopDelayMs >= SLOW_MS)
    .sort((a, b) => (b.eventLoopDelayMs ?? 0) - (a.eventLoopDelayMs ?? 0));
  if (slow.length === 0) return [];
  const what = `The event loop is blocked on ${enumerate(slow.map(({ node }) => addressOf(node)).sort())}.`;
  const todo = "Look for synchronous work, long garbage collections, or too little processor time.";
  return [
    {
      code: "EVENT_LOOP_SLOW",
      severity: "warning",
      what,
      todo,
      more: `Timers are up to ${latency(slow[0]?.eventLoopDelayMs ?? 0)} late.`,
    },
  ];
}
