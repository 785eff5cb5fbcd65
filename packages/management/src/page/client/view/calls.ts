import { count, grouped } from "@rollcall/core/internal";
import { type CallSummary, summariseCalls } from "../../../findings/calls.js";
import type { ClusterReport } from "../../../findings/cluster-report.js";
import { clockTime, latency } from "../../../findings/text.js";
import type { MethodFigures } from "../../../reports.js";
import { type Child, element } from "./dom.js";
import { incompleteNote } from "./incomplete.js";
import { type Column, table } from "./table.js";

/** Methods beyond these are hidden until the reader asks for them. */
const SHOWN = 8;
/** Errors above this share of the calls are marked. */
const BAD_SHARE = 0.01;

/** Calls and errors by minute and by method, of all members. */
export function callsView(clusterReport: ClusterReport): Child[] {
  const summary = summariseCalls(clusterReport);
  const note = incompleteNote(clusterReport);
  if (summary.methods.length === 0) return [note, element("p", {}, "The members made no calls in the last minutes.")];
  const { methods } = summary;
  const keyOf = ({ actorClass, method }: MethodFigures) => `${actorClass}.${method}`;
  const caption = "Methods of actors";
  const rest = methods.slice(SHOWN);
  return [
    note,
    element("div", { class: "charts" }, ...chart("Calls", summary, "calls"), ...chart("Errors", summary, "errors")),
    element("p", { class: "quiet" }, period(summary)),
    table({ caption, columns: COLUMNS, rows: methods.slice(0, SHOWN), keyOf }),
    rest.length > 0 &&
      element(
        "details",
        {},
        element("summary", {}, `${count(rest.length, "method")} more`),
        table({ caption: `More ${caption.toLowerCase()}`, columns: COLUMNS, rows: rest, keyOf }),
      ),
  ];
}

const COLUMNS: readonly Column<MethodFigures>[] = [
  {
    title: "Method",
    cell: ({ actorClass, method }) => element("span", { class: "address" }, `${actorClass}.${method}`),
  },
  { title: "Calls", isNumber: true, cell: ({ calls }) => grouped(calls) },
  {
    title: "Errors",
    isNumber: true,
    cell: ({ calls, errors }) => element("span", { class: errors > BAD_SHARE * calls && "bad" }, grouped(errors)),
  },
  {
    title: "Expected errors",
    isNumber: true,
    cell: ({ expectedErrors = 0 }) => expectedErrors > 0 && grouped(expectedErrors),
  },
  { title: "Mean", isNumber: true, cell: ({ maxMs, meanMs }) => maxMs > 0 && latency(meanMs) },
  { title: "Longest", isNumber: true, cell: ({ maxMs }) => maxMs > 0 && latency(maxMs) },
];

function period({ calls, errors, methods, minutes }: CallSummary): string {
  const since = minutes[0] === undefined ? "" : ` since ${clockTime(minutes[0].at).slice(0, -3)}`;
  const expected = methods.reduce((sum, { expectedErrors = 0 }) => sum + expectedErrors, 0);
  const apart =
    expected === 0 ? "" : ` Not counted as errors: ${count(expected, "expected one")}, such as a status 404.`;
  const uncharted = calls - minutes.reduce((sum, minute) => sum + minute.calls, 0);
  const lacking =
    uncharted > 0 ? ` The bars leave out ${count(uncharted, "call")} that no member reports as its own.` : "";
  return `${count(calls, "call")} and ${count(errors, "error")}${since}. Each bar is a minute.${lacking}${apart}`;
}

const SVG = "http://www.w3.org/2000/svg";
const WIDTH = 10;
const HEIGHT = 28;
/** A node keeps ten minutes and the current one. Younger nodes leave the first places empty. */
const PLACES = 11;

/** A name, a bar for each minute on a scale of its own, and the total of the table below. */
function chart(name: string, summary: CallSummary, field: "calls" | "errors"): Child[] {
  const figures = summary.minutes.map((minute) => minute[field]);
  const highest = Math.max(1, ...figures);
  const clusterReport = document.createElementNS(SVG, "svg");
  const description = `${name} by minute: ${figures.map(grouped).join(", ")}`;
  const places = Math.max(PLACES, figures.length);
  const attributes = { viewBox: `0 0 ${WIDTH * places} ${HEIGHT}`, role: "img", "aria-label": description };
  set(clusterReport, { ...attributes, preserveAspectRatio: "none", class: name.toLowerCase() });
  for (const [index, figure] of figures.entries()) {
    const height = figure === 0 ? 0.5 : Math.max(2, (HEIGHT * figure) / highest);
    const bar = document.createElementNS(SVG, "rect");
    set(bar, { x: (places - figures.length + index) * WIDTH + 1, y: HEIGHT - height, width: WIDTH - 2, height });
    clusterReport.append(bar);
  }
  return [element("span", {}, name), clusterReport, element("span", { class: "number" }, grouped(summary[field]))];
}

function set(target: Element, attributes: Readonly<Record<string, string | number>>): void {
  for (const [name, value] of Object.entries(attributes)) target.setAttribute(name, String(value));
}
