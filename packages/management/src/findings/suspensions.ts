import { addressOf, excerpt, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { checkAdvice, serverOf } from "./mechanisms.js";
import { enumerate } from "./text.js";

/** Nodes that would continue if the record confirmed them. Other suspensions follow from the findings on members. */
export function suspensionFindings({ reports }: ClusterReport): Finding[] {
  const affected = reports.flatMap(({ explanation, node }) => {
    const { record, suspended } = explanation?.downing ?? {};
    return suspended === undefined || record?.problem === undefined
      ? []
      : [{ node, problem: record.problem, missing: suspended.missing, registry: explanation?.leases?.[0]?.name }];
  });
  if (affected[0] === undefined) return [];
  const names = enumerate(affected.map(({ node }) => addressOf(node)).sort());
  const { registry } = affected[0];
  const areMissing = affected.some(({ missing }) => missing > 0);
  const they = affected.length === 1 ? "it" : "they";
  const why = `${areMissing ? "members are missing and " : ""}${they} cannot use ${serverOf(registry)}`;
  const what = `Singletons, entities and jobs are suspended on ${names}, because ${why}.`;
  const reason = areMissing ? "" : ", because only that record can rule out that a new cluster has replaced this one";
  const todo = `${checkAdvice(registry)} The work resumes when the cluster record there can be used again${reason}.`;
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
