import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { extensionsOf } from "./reported.js";
import { enumerate } from "./text.js";

function failingChecks({ reports }: ClusterReport, part: "probation" | "unready") {
  const unready = reports.flatMap(({ explanation, node }) => {
    const checks = extensionsOf(explanation)[part]?.failedChecks;
    return checks?.length ? { address: addressOf(node), checks } : [];
  });
  const nodes = enumerate(unready.map(({ address }) => address));
  const checks = enumerate([...new Set(unready.flatMap((each) => each.checks))]);
  return { checks, count: unready.length, nodes };
}

/** The members whose readiness checks fail after they have passed. */
export function unreadyFindings(clusterReport: ClusterReport): Finding[] {
  const { checks, count, nodes } = failingChecks(clusterReport, "unready");
  if (count === 0) return [];
  return [
    {
      code: "NODE_NOT_READY",
      severity: "warning",
      what: `These readiness checks fail on ${nodes}: ${checks}.`,
      todo: "Read the errors at /ready or in the log there. Correct the cause, or restart the process.",
      more: "A node keeps its keys and jobs while its checks fail.",
    },
  ];
}

/** The members whose readiness checks have never passed. */
export function probationFindings(clusterReport: ClusterReport): Finding[] {
  const { checks, count, nodes } = failingChecks(clusterReport, "probation");
  if (count === 0) return [];
  return [
    {
      code: "NODE_NEVER_READY",
      severity: "warning",
      what: `${nodes} ${count === 1 ? "has" : "have"} never been ready. These checks fail: ${checks}.`,
      todo: "Unless the node is still warming up, read the errors at its /ready. Correct the cause, or roll back.",
      more: "Such a node runs a type only if no other host of that type has passed its checks.",
    },
  ];
}
