import { addressOf, count } from "@rollcall/core/internal";
import type { ClusterReport, Finding, Severity } from "../../../findings/cluster-report.js";
import { codesOf } from "../../../findings/codes.js";
import { clockTime } from "../../../findings/text.js";
import { type Child, element } from "./dom.js";
import { entityButton } from "./keys.js";

/** Colours are not the only sign. */
const SIGNS: Readonly<Record<Severity | "well", readonly [sign: string, meaning: string]>> = {
  critical: ["×", "Critical"],
  warning: ["!", "Warning"],
  notice: ["i", "Note"],
  well: ["✓", "Well"],
};

/** Whether the cluster is well; if not, what is wrong and what to do. */
export function verdictView(
  clusterReport: ClusterReport | undefined,
  findings: readonly Finding[],
  changedAt: number | undefined,
): Child[] {
  const serious = findings.filter(({ severity }) => severity !== "notice");
  const [first, ...others] = serious;
  const rest = [...others, ...findings.filter(({ severity }) => severity === "notice")];
  return [
    first === undefined ? clusterReport !== undefined && well(clusterReport, changedAt) : finding(first, "headline"),
    rest.length > 0 &&
      element("ul", { class: "findings" }, ...rest.map((each) => element("li", {}, finding(each, "line")))),
  ];
}

function well({ cluster }: ClusterReport, changedAt: number | undefined): HTMLElement {
  const { leader } = cluster;
  const members = cluster.members.filter(({ isClient }) => !isClient);
  const up = members.filter(({ status }) => status === "up").length;
  const who = up === members.length ? count(up, "member") : `${up} of ${count(members.length, "member")}`;
  const isOne = up === 1;
  return element(
    "div",
    { class: "finding headline well" },
    sign("well"),
    element(
      "div",
      {},
      element(
        "p",
        { class: "what" },
        `The cluster is well: ${who} ${isOne ? "is" : "are"} up${isOne ? "" : " and reachable"}.`,
      ),
      element(
        "p",
        {},
        leader === undefined ? "No member leads." : `${addressOf(leader)} leads.`,
        changedAt !== undefined && ` The last change was at ${clockTime(changedAt)}.`,
      ),
    ),
  );
}

function finding(found: Finding, size: "headline" | "line"): HTMLElement {
  const { severity, what, todo, more, command, entity } = found;
  return element(
    "div",
    { class: `finding ${size} ${severity}` },
    sign(severity),
    element(
      "div",
      {},
      element("p", { class: "what" }, what),
      element("p", {}, element("strong", {}, "What to do: "), todo),
      entity !== undefined &&
        element(
          "p",
          { class: "actions" },
          element("code", {}, command),
          entityButton(entity.type, entity.key, "Open it here"),
        ),
      more !== undefined && element("p", { class: "quiet" }, more),
      element("p", { class: "quiet" }, `Code: ${codesOf(found).join(", ")}`),
    ),
  );
}

function sign(kind: Severity | "well"): HTMLElement {
  const [character, meaning] = SIGNS[kind];
  return element(
    "span",
    { class: "sign" },
    element("span", { "aria-hidden": "true" }, character),
    element("span", { class: "unseen" }, `${meaning}: `),
  );
}
