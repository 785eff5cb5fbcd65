import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { extensionsOf } from "./reported.js";
import { enumerate } from "./text.js";

/** The members whose readiness checks have never passed. */
export function probationFindings({ reports }: ClusterReport): Finding[] {
  const unready = reports.flatMap(({ explanation, node }) => {
    const checks = extensionsOf(explanation).probation?.failedChecks;
    return checks?.length ? { address: addressOf(node), checks } : [];
  });
  if (unready.length === 0) return [];
  const nodes = enumerate(unready.map(({ address }) => address));
  const checks = enumerate([...new Set(unready.flatMap((each) => each.checks))]);
  return [
    {
      code: "NODE_NEVER_READY",
      severity: "warning",
      what: `${nodes} ${unready.length === 1 ? "has" : "have"} never been ready. These checks fail: ${checks}.`,
      todo: "Unless the node is still warming up, read the errors at its /ready. Correct the cause, or roll back.",
      more: "Such a node runs a type only if no other host of that type has passed its checks.",
    },
  ];
}
