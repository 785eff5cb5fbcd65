import { addressOf } from "@rollcall/core/internal";
import type { NodeReport } from "../reports.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { withProcesses } from "./processes.js";
import { BLOCKS_MS, isBusy, isHeapFull, isLoopSlow, SLOW_MS } from "./strain.js";
import { enumerate, latency, megabytes, percent } from "./text.js";

const CONTAINER_SHARE = 0.95;
/** A single block of this length can be the reason why calls time out, in milliseconds. */
const LONG_BLOCK_MS = 2_000;

/**
 * Members that lack memory or processor time. Memory comes first, because a full heap also blocks the event loop.
 *
 * Memory is short if the heap is 80 % full after a full garbage collection, or if the process uses 95 % of its
 * container's memory. The event loop is slow in each of these cases:
 *
 * - Timers were repeatedly 250 ms late in the last 20 s, or that late since the previous report.
 * - The loop was busy for 90 % of the last 10 s, and its turns take 100 ms on average.
 * - Calls time out, and the loop was that busy or was blocked for 2 s.
 */
export function loadFindings(clusterReport: ClusterReport): Finding[] {
  return [...fullMembers(clusterReport), ...slowMembers(clusterReport)];
}

export function unmanagedMembers({ reports }: ClusterReport): Finding[] {
  const unmanaged = reports.filter(({ error }) => error?.code === "NO_MANAGEMENT");
  if (unmanaged.length === 0) return [];
  const what = `There is no report from ${enumerate(unmanaged.map(({ node }) => addressOf(node)))}.`;
  return [
    { code: "NO_REPORT", severity: "notice", what, todo: "Use @rollcall/management in the programs of all members." },
  ];
}

function fullMembers(clusterReport: ClusterReport): Finding[] {
  const full = clusterReport.reports.filter((report) => memoryShortage(report) !== undefined);
  if (full[0] === undefined) return [];
  const nodes = full.map(({ node }) => node).sort();
  const finding: Finding = {
    code: "MEMORY_NEAR_LIMIT",
    severity: "warning",
    what: `The memory is nearly full on ${enumerate(nodes.map(addressOf))}.`,
    todo: "Restart the process before it crashes. Then look for a leak, or raise --max-old-space-size and the memory limit of the container.",
    more: memoryShortage(full[0]),
  };
  return [withProcesses(finding, nodes, clusterReport)];
}

function memoryShortage({ load, memory, node }: NodeReport): string | undefined {
  if (load?.heap !== undefined && isHeapFull(load)) {
    const { limitBytes, usedBytes } = load.heap;
    return `The heap of ${addressOf(node)} holds ${megabytes(usedBytes)} of ${megabytes(limitBytes)} after a garbage collection.`;
  }
  const limit = load?.containerBytes ?? Infinity;
  if (memory === undefined || memory.rssBytes < CONTAINER_SHARE * limit) return undefined;
  return `${addressOf(node)} uses ${megabytes(memory.rssBytes)} of the ${megabytes(limit)} of its container.`;
}

function slowMembers(clusterReport: ClusterReport): Finding[] {
  const hasTimeouts = clusterReport.reports
    .flatMap(({ madeCalls }) => madeCalls?.methods ?? [])
    .some(({ failures }) => failures?.some(({ agoMs, code }) => code === "TIMED_OUT" && agoMs < BLOCKS_MS));
  const slow = clusterReport.reports.filter((report) => isSlow(report, hasTimeouts));
  if (slow.length === 0) return [];
  const nodes = slow.map(({ node }) => node).sort();
  const lateMs = Math.max(
    ...slow.flatMap(({ eventLoopDelayMs = 0, load }) => [eventLoopDelayMs, load?.blocks.maxMs ?? 0]),
  );
  const busy = Math.max(...slow.map(({ load }) => load?.eventLoop?.utilization ?? 0));
  const figures = [
    lateMs >= SLOW_MS && `Timers are up to ${latency(lateMs)} late.`,
    busy > 0 && `The event loop is busy ${percent(busy, 1)} of the time.`,
  ];
  const finding: Finding = {
    code: "EVENT_LOOP_SLOW",
    severity: "warning",
    what: `The event loop is blocked or saturated on ${enumerate(nodes.map(addressOf))}.`,
    todo: "Look for synchronous work, long garbage collections, or too little processor time. If the load is too high, add nodes.",
    more: figures.filter(Boolean).join(" "),
  };
  return [withProcesses(finding, nodes, clusterReport)];
}

function isSlow({ eventLoopDelayMs = 0, load }: NodeReport, hasTimeouts: boolean): boolean {
  if (eventLoopDelayMs >= SLOW_MS) return true;
  if (load === undefined) return false;
  return isLoopSlow(load) || (hasTimeouts && (isBusy(load) || load.blocks.maxMs >= LONG_BLOCK_MS));
}
