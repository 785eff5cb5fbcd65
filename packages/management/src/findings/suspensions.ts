import { addressOf, excerpt, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { enumerate } from "./text.js";

/** Nodes that would continue if the record confirmed them. Other suspensions follow from the findings on members. */
export function suspensionFindings({ reports }: ClusterReport): Finding[] {
  const affected = reports.flatMap(({ explanation, node }) => {
    const { record, suspended } = explanation?.downing ?? {};
    return suspended === undefined || record?.problem === undefined
      ? []
      : [{ node, problem: record.problem, missing: suspended.missing }];
  });
  if (affected[0] === undefined) return [];
  const names = enumerate(affected.map(({ node }) => addressOf(node)).sort());
  const why = affected.some(({ missing }) => missing > 0)
    ? "while members are missing"
    : "to rule out a replacement of this cluster";
  const what = `Singletons, entities and jobs are suspended on ${names}, because the cluster record cannot be used ${why}.`;
  const todo = "Check that the registry runs, and the rights of these nodes. The work resumes by itself.";
  return [
    {
      code: "SUSPENDED_BY_REGISTRY",
      severity: "critical",
      what,
      todo,
      more: excerpt(affected[0].problem, MAX_MESSAGE),
    },
  ];
}
