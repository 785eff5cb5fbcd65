import { addressOf, grouped } from "@rollcall/core/internal";
import { summariseCalls } from "./calls.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { enumerate, latency, percent } from "./text.js";

/** A node whose timers are later than this may be taken for dead. */
const SLOW_MS = 250;
/** Fewer failed calls than this are no reason to wake an engineer. */
const FEW_ERRORS = 10;
const ERROR_SHARE = 0.05;

/** Members that work badly, or give no report. */
export function loadFindings(clusterReport: ClusterReport): Finding[] {
  return [
    ...unmanagedMembers(clusterReport),
    ...slowMembers(clusterReport),
    ...failingCalls(clusterReport),
    ...certificates(clusterReport),
  ];
}

function unmanagedMembers({ reports }: ClusterReport): Finding[] {
  const unmanaged = reports.filter(({ error }) => error?.code === "NO_MANAGEMENT");
  if (unmanaged.length === 0) return [];
  const what = `There is no report from ${enumerate(unmanaged.map(({ node }) => addressOf(node)))}.`;
  return [{ severity: "notice", what, todo: "Use @rollcall/management in the programs of all members." }];
}

function slowMembers({ reports }: ClusterReport): Finding[] {
  const slow = reports
    .filter(({ eventLoopDelayMs = 0 }) => eventLoopDelayMs >= SLOW_MS)
    .sort((a, b) => (b.eventLoopDelayMs ?? 0) - (a.eventLoopDelayMs ?? 0));
  if (slow.length === 0) return [];
  const what = `The event loop is blocked on ${enumerate(slow.map(({ node }) => addressOf(node)).sort())}.`;
  const todo = "Look for synchronous work, long garbage collections, or too little processor time.";
  return [
    { severity: "warning", what, todo, more: `Timers are up to ${latency(slow[0]?.eventLoopDelayMs ?? 0)} late.` },
  ];
}

function failingCalls(clusterReport: ClusterReport): Finding[] {
  const { minutes, methods } = summariseCalls(clusterReport);
  const recent = minutes.slice(-2);
  const calls = recent.reduce((sum, minute) => sum + minute.calls, 0);
  const errors = recent.reduce((sum, minute) => sum + minute.errors, 0);
  if (errors < FEW_ERRORS || errors < ERROR_SHARE * calls) return [];
  const worst = methods
    .filter((method) => method.errors > 0)
    .map(({ actorClass, method }) => `${actorClass}.${method}`);
  const what = `Many calls fail, most of them to ${enumerate(worst.slice(0, 2))}.`;
  const more = `${percent(errors, calls)} of the latest calls: ${grouped(errors)} of ${grouped(calls)}.`;
  const todo = "Read the log of the nodes that run these actors. Give errors of the domain the field expected: true.";
  return [{ severity: "warning", what, todo, more }];
}

function certificates({ reports }: ClusterReport): Finding[] {
  const broken = reports.filter(({ explanation }) => explanation?.tls?.reloadError !== undefined);
  const message = broken[0]?.explanation?.tls?.reloadError?.message;
  if (message === undefined) return [];
  const what = `${enumerate(broken.map(({ node }) => addressOf(node)))} cannot read new TLS files: ${message}`;
  return [{ severity: "warning", what, todo: "Correct the files before the certificate in use expires." }];
}
