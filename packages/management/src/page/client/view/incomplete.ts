import { addressOf, count } from "@rollcall/core/internal";
import { type ClusterReport, isComplete } from "../../../findings/cluster-report.js";
import { enumerate } from "../../../findings/text.js";
import { type Child, element } from "./dom.js";

/** Names the members that the figures of a section leave out. Each section has it, because readers scroll past the top. */
export function incompleteNote(clusterReport: ClusterReport): Child {
  if (isComplete(clusterReport)) return undefined;
  const { leftOut, reports } = clusterReport;
  const silent = reports.filter(({ explanation }) => explanation === undefined).map(({ node }) => addressOf(node));
  const reasons = [
    silent.length > 0 && `there is no report from ${enumerate(silent)}`,
    leftOut > 0 && `${count(leftOut, "member was", "members were")} not asked`,
  ];
  // The key keeps the elements after the note, and so their focus, when the note comes or goes.
  const attributes = { class: "unsure", "data-key": "incomplete" };
  return element("p", attributes, `Incomplete: ${reasons.filter(Boolean).join(", and ")}.`);
}
