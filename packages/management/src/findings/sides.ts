import { addressOf, excerpt, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { enumerate } from "./text.js";

const OTHER_BACKEND =
  " But stop all nodes for a move to another backend or registry, because a rolling one can run a singleton twice.";

/** Nodes that have suspended what they own, and settings that make the sides of a partition decide differently. */
export function sideFindings(clusterReport: ClusterReport): Finding[] {
  return [...suspended(clusterReport), ...differentSettings(clusterReport), ...differentSelections(clusterReport)];
}

/** A cluster that is too small for its downing strategy. All members report the same, so one report is enough. */
export function fatalLossFindings({ reports }: ClusterReport): Finding[] {
  const [risk] = reports.flatMap(({ explanation }) => explanation?.downing.fatalLoss ?? []);
  if (risk === undefined) return [];
  const what = "The downing strategy cannot survive the loss of one node.";
  const todo = "Start more nodes, or use a backend or leaseMajority(), which also work with two nodes.";
  return [{ code: "TOO_FEW_MEMBERS", severity: "warning", what, todo, more: excerpt(risk, MAX_MESSAGE) }];
}

function suspended({ reports }: ClusterReport): Finding[] {
  // A node that misses only the registry has a finding of its own.
  const nodes = reports.filter(({ explanation }) => {
    const { record, suspended } = explanation?.downing ?? {};
    return suspended !== undefined && (suspended.missing > 0 || record?.problem === undefined);
  });
  if (nodes.length === 0) return [];
  const names = enumerate(nodes.map(({ node }) => addressOf(node)).sort());
  const what = `Singletons, entities and jobs are suspended on ${names}, which may be on the losing side of a partition.`;
  const todo = "Check the network, and the registry of leases. The work goes on here or on the other side.";
  return [{ code: "SUSPENDED_BY_PARTITION", severity: "critical", what, todo }];
}

function differentSettings(clusterReport: ClusterReport): Finding[] {
  return differences(clusterReport, "differentSettings").map(({ setting, more }) => ({
    code: "SETTINGS_DIFFER",
    severity: "warning",
    what: `Members differ in settings.${excerpt(setting)}, which has to be the same on all of them.`,
    todo: `Finish the rolling change, or restart the nodes that have the wrong value.${setting === "lease" ? OTHER_BACKEND : ""}`,
    more,
  }));
}

/** Only a notice, because tags for zones or canaries are legitimate. */
function differentSelections(clusterReport: ClusterReport): Finding[] {
  return differences(clusterReport, "differentSelections").map(({ setting, more }) => ({
    code: "SETTINGS_DIFFER",
    severity: "notice",
    what: `Members differ in settings.${excerpt(setting)}, and still form one cluster.`,
    todo: "Nothing, if they belong together. Only the name of the system or the option service separates clusters.",
    more,
  }));
}

/** Each setting that differs, with a sentence that says which nodes have which value. */
function differences(
  { reports }: ClusterReport,
  field: "differentSettings" | "differentSelections",
): { setting: string; more: string }[] {
  const values = reports.flatMap(({ explanation, node }) =>
    (explanation?.[field] ?? []).flatMap(({ here, nodes, setting, there }) => [
      { setting, value: here, address: addressOf(node) },
      ...nodes.map((other) => ({ setting, value: there, address: addressOf(other) })),
    ]),
  );
  return [...Map.groupBy(values, ({ setting }) => setting)].map(([setting, ofSetting]) => {
    const uses = [...Map.groupBy(ofSetting, ({ value }) => value)].map(([value, nodes]) => {
      return `${excerpt(value, MAX_MESSAGE)} on ${enumerate([...new Set(nodes.map(({ address }) => address))].sort())}`;
    });
    return { setting, more: `${uses.sort().join("; ")}.` };
  });
}
