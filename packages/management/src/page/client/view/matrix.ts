import { addressOf, count } from "@rollcall/core/internal";
import { type Group, groupAlike, type ReachabilityMatrix, type Sight } from "../../../findings/reachability.js";
import { type Child, element } from "./dom.js";

/** Up to this many nodes have a line each. In larger clusters, nodes that see the same share one. */
const SINGLE_LINES = 12;

/** The sign in a cell, and what it means. */
const SIGNS: Readonly<Record<Sight, readonly [sign: string, meaning: string]>> = {
  self: ["", "itself"],
  reachable: ["·", "reaches"],
  suspect: ["?", "suspects"],
  unanswered: ["!", "gets no response from"],
  unreachable: ["×", "does not reach"],
  down: ["†", "has given up"],
  absent: ["○", "does not know"],
  unknown: ["", "no report"],
};

/** Who reaches whom: a row for each observer, a column for each observed node. */
export function matrixView(matrix: ReachabilityMatrix): Child[] {
  if (matrix.nodes.length < 2) return [element("p", {}, "There are no other members.")];
  const isLarge = matrix.nodes.length > SINGLE_LINES;
  const groups = isLarge
    ? groupAlike(matrix)
    : [...matrix.nodes.keys()].map((index) => ({ indexes: [index], within: undefined }));
  const [only] = groups;
  if (isLarge && groups.length === 1 && only?.within === "reachable") {
    return [element("p", {}, `All ${matrix.nodes.length} members reach each other.`)];
  }
  const head = groups.map((group, number) =>
    element(
      "th",
      { scope: "col", title: nameOf(group, matrix) },
      element("span", { class: "unseen" }, nameOf(group, matrix)),
      number + 1,
    ),
  );
  const body = groups.map((observer, number) => {
    const cells = groups.map((observed) => cell(sightOf(observer, observed, matrix), observer, observed, matrix));
    return element("tr", {}, rowHeader(observer, number + 1, matrix), ...cells);
  });
  return [
    element(
      "div",
      { class: "wide", tabindex: 0, role: "group", "aria-label": "Reachability, can be scrolled" },
      element(
        "table",
        { class: "matrix" },
        element(
          "caption",
          { class: "unseen" },
          "Which members reach which: the one of the row observes that of the column",
        ),
        element("thead", {}, element("tr", {}, element("th", { scope: "col" }, "Observer"), ...head)),
        element("tbody", {}, ...body),
      ),
    ),
    legend(matrix),
  ];
}

function rowHeader(group: Group, number: number, { nodes }: ReachabilityMatrix): HTMLElement {
  const addresses = group.indexes.map((index) => addressOf(nodes[index] ?? ""));
  const [first = "", ...others] = addresses;
  const name =
    others.length === 0
      ? first
      : element(
          "details",
          {},
          element("summary", {}, `${first} and ${others.length} more`),
          element("span", {}, others.join(", ")),
        );
  return element("th", { scope: "row" }, element("span", { class: "number" }, number), name);
}

function sightOf(observer: Group, observed: Group, { rows }: ReachabilityMatrix): Sight {
  if (observer === observed) return observer.within ?? "self";
  return rows[observer.indexes[0] ?? 0]?.[observed.indexes[0] ?? 0] ?? "unknown";
}

function cell(sight: Sight, observer: Group, observed: Group, matrix: ReachabilityMatrix): HTMLElement {
  const [sign, meaning] = SIGNS[sight];
  const title = sight === "self" ? meaning : `${nameOf(observer, matrix)} ${meaning} ${nameOf(observed, matrix)}`;
  return element(
    "td",
    { class: sight, title },
    element("span", { "aria-hidden": "true" }, sign),
    element("span", { class: "unseen" }, meaning),
  );
}

function nameOf({ indexes }: Group, { nodes }: ReachabilityMatrix): string {
  return indexes.length === 1 ? addressOf(nodes[indexes[0] ?? 0] ?? "") : count(indexes.length, "member");
}

/** Explains the signs that are in the table. */
function legend({ rows }: ReachabilityMatrix): HTMLElement {
  const present = new Set(rows.flat());
  const signs = (Object.keys(SIGNS) as Sight[]).filter((sight) => sight !== "self" && present.has(sight));
  return element(
    "p",
    { class: "legend", "aria-hidden": "true" },
    ...signs.map((sight) =>
      element("span", {}, element("span", { class: `sign ${sight}` }, SIGNS[sight][0]), ` ${SIGNS[sight][1]}`),
    ),
  );
}
