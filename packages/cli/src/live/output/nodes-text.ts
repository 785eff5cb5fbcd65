import { addressOf, count } from "@rollcall/core/internal";
import type { MethodFigures, NodeReport, NodesReport } from "@rollcall/management";
import { failingNodesText, summariseCalls } from "@rollcall/management/internal";
import type { Palette } from "../../terminal/terminal.js";
import { columns, systemOf, wrap } from "../../terminal/text.js";

const MAX_METHODS = 10;
const MINUTE_MS = 60_000;
const NODE_COLUMNS = ["NODE", "STATUS", " UPTIME", " MEMORY", " DELAY", " CALLS MADE", " ERRORS"];
const METHOD_COLUMNS = ["CALLED IN THE LAST MINUTES", " CALLS", " ERRORS", " MEAN", " LONGEST"];

/** The lines of `rollcall top`: all nodes, and the methods that fail or are called most. */
export function nodesText({ leftOut, nodes }: NodesReport, at: Date, width: number, paint: Palette): string[] {
  const [first] = nodes;
  const leader = first?.explanation?.leader;
  const summary = [
    `${systemOf(first?.node ?? "@")}: ${count(nodes.length + leftOut, "node")}`,
    leader === undefined ? "no leader" : `${addressOf(leader)} leads`,
    at.toTimeString().slice(0, 8),
  ].join("   ");
  const failures = nodes.flatMap(({ error }) => wrap(error?.message ?? "", width)).filter((line) => line !== "");
  const methods = summariseCalls({ reports: nodes }).methods.slice(0, MAX_METHODS);
  const origins = methods.flatMap((method) => failingNodesText(method, nodes) ?? []);
  return [
    cut(summary, width),
    "",
    ...table(NODE_COLUMNS, nodes.map(nodeRow), width, paint),
    ...(leftOut > 0 ? [`and ${count(leftOut, "more node")}`] : []),
    ...(failures.length > 0 ? ["", ...failures.map((line) => paint("red", line))] : []),
    ...(methods.length > 0 ? ["", ...table(METHOD_COLUMNS, methods.map(methodRow), width, paint)] : []),
    ...(origins.length > 0 ? ["", ...origins.flatMap((text) => wrap(text, width))] : []),
  ];
}

/** Figures are aligned to the right: the columns whose heading begins with a space. */
function table(heading: readonly string[], rows: readonly string[][], width: number, paint: Palette): string[] {
  const all = [heading.map((text) => text.trim()), ...rows];
  const widths = heading.map((_, at) => Math.max(...all.map((row) => row[at]?.length ?? 0)));
  const aligned = all.map((row) =>
    row.map((cell, at) => (heading[at]?.startsWith(" ") ? cell.padStart(widths[at] ?? 0) : cell)),
  );
  const [first = "", ...others] = columns(aligned).map((line) => cut(line, width));
  return [paint("dim", first), ...others];
}

function cut(line: string, width: number): string {
  return line.length > width ? `${line.slice(0, width - 1)}…` : line;
}

function nodeRow(report: NodeReport): string[] {
  const { error, eventLoopDelayMs = 0, explanation, memory, node, uptimeMs = 0 } = report;
  if (error !== undefined || explanation === undefined) return [addressOf(node), "no report"];
  // The same minutes as in the table of methods.
  const minutes = report.madeCalls?.minutes ?? [];
  const sum = (name: "calls" | "errors") => minutes.reduce((total, minute) => total + minute[name], 0);
  return [
    addressOf(node),
    explanation.status,
    duration(uptimeMs),
    `${Math.round((memory?.rssBytes ?? 0) / 1e6)} MB`,
    latency(eventLoopDelayMs),
    sum("calls").toLocaleString("en"),
    sum("errors").toLocaleString("en"),
  ];
}

function methodRow({ actorClass, calls, errors, maxMs, meanMs, method }: MethodFigures): string[] {
  const numbers = [calls, errors].map((number) => number.toLocaleString("en"));
  return [`${actorClass}.${method}`, ...numbers, latency(meanMs), latency(maxMs)];
}

/** `4 s`, `12 min`, `3 h`, `20 d`. */
function duration(ms: number): string {
  const minutes = ms / MINUTE_MS;
  if (minutes < 1) return `${Math.round(ms / 1_000)} s`;
  if (minutes < 120) return `${Math.round(minutes)} min`;
  return minutes < 48 * 60 ? `${Math.round(minutes / 60)} h` : `${Math.round(minutes / 60 / 24)} d`;
}

function latency(ms: number): string {
  return ms < 10 ? `${ms.toFixed(1)} ms` : `${Math.round(ms).toLocaleString("en")} ms`;
}
