import { count } from "@rollcall/core/internal";
import { type ClusterReport, isComplete } from "../../../findings/cluster-report.js";
import { findOutsiders, type Outsider } from "../../../findings/outsiders.js";
import { duration } from "../../../findings/text.js";
import { type Child, element } from "./dom.js";
import { type Column, table } from "./table.js";

/** Nodes that are not members, with the reason, and what discovery says. */
export function outsidersView(clusterReport: ClusterReport): Child[] {
  const outsiders = findOutsiders(clusterReport);
  const keyOf = ({ address, code }: Outsider) => `${address} ${code}`;
  const caption = "Nodes that are not in the cluster";
  return [
    outsiders.length === 0
      ? element("p", {}, "No node is trying to join.")
      : table({ caption, columns: COLUMNS, rows: outsiders, keyOf }),
    element("p", { class: "quiet" }, discoveryState(clusterReport)),
  ];
}

const COLUMNS: readonly Column<Outsider>[] = [
  { title: "Node", cell: ({ address }) => element("span", { class: "address" }, address) },
  {
    title: "Why",
    cell: ({ code, reason, todo }) => [
      element("p", {}, element("code", {}, code), ` ${reason.replace(/\.?$/, ".")}`),
      element("p", {}, element("strong", {}, "What to do: "), todo),
    ],
  },
  {
    title: "Seen",
    cell: ({ agoMs, seenBy }) =>
      `${agoMs === undefined ? "now" : `${duration(agoMs)} ago`}, by ${count(seenBy.length, "member")}`,
  },
];

function discoveryState(clusterReport: ClusterReport): string {
  const known = clusterReport.reports.flatMap(({ explanation }) =>
    explanation === undefined ? [] : [explanation.join.discovery],
  );
  const [first] = known;
  if (first === undefined) return known.length === 0 ? "" : "No discovery: nodes join by cluster.join.";
  const live = known.filter((discovery) => discovery?.state === "live").length;
  const verb = first.state === "live" ? "lists" : "last listed";
  const listed = first.listed === undefined ? "has listed nothing yet" : `${verb} ${count(first.listed, "node")}`;
  const share = `${live} of ${count(known.length, "member")}`;
  const whole = live === known.length ? "all members" : share;
  const members = isComplete(clusterReport) ? whole : `${share} that ${known.length === 1 ? "has" : "have"} reported,`;
  return `Discovery (${first.name}) works on ${members} and ${listed}.`;
}
