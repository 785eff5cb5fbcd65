import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { entitiesOf } from "./entities.js";
import { clockTime, duration, enumerate } from "./text.js";

/** A member that owns no keys of some types, because it waits to replace a host of another version. */
interface Spare {
  readonly node: string;
  readonly types: readonly string[];
  /** When it has a share of all these types at the latest. Undefined if it waits without a time limit. */
  readonly end: { readonly at: number; readonly inMs: number } | undefined;
}

function findSpares({ reports }: Pick<ClusterReport, "reports">): Spare[] {
  return reports.flatMap((report) => {
    const { at = Date.now(), node } = report;
    const waiting = entitiesOf(report).filter(({ spares }) => spares?.includes(node));
    if (waiting.length === 0) return [];
    const inMs = Math.max(...waiting.map(({ spareForMs = -1 }) => spareForMs));
    return { node, types: waiting.map(({ type }) => type), end: inMs < 0 ? undefined : { at: at + inMs, inMs } };
  });
}

/** By node, a note such as `spare for cart until 14:05:10`. */
export function spareNotes(clusterReport: Pick<ClusterReport, "reports">): Map<string, string> {
  return new Map(
    findSpares(clusterReport).map(({ end, node, types }) => [
      node,
      `spare for ${enumerate(types)}${end ? ` until ${clockTime(end.at)}` : ""}`,
    ]),
  );
}

export function spareFindings(clusterReport: ClusterReport): Finding[] {
  const spares = findSpares(clusterReport);
  if (spares.length === 0) return [];
  const nodes = enumerate(spares.map(({ node }) => addressOf(node)));
  const types = enumerate([...new Set(spares.flatMap((spare) => spare.types))]);
  const [last] = spares.flatMap(({ end }) => end ?? []).sort((one, other) => other.at - one.at);
  const otherwise = last && ` If no host leaves, it takes a share by ${clockTime(last.at)}, in ${duration(last.inMs)}.`;
  return [
    {
      code: "NODE_IS_SPARE",
      severity: "notice",
      what: `${nodes} ${spares.length === 1 ? "is a spare, and runs" : "are spares, and run"} no keys of ${types}.`,
      todo: "In a rolling update, stop an old node. To give a canary its share at once, host the types with spareMs: 0.",
      more: `A spare has another version, and takes the keys of the next host that leaves.${otherwise ?? ""}`,
    },
  ];
}
