import type { ClusterExplanation } from "@rollcall/cluster";
import type { ClusterReport } from "./cluster-report.js";
import { idOf } from "./text.js";

/**
 * How an observer sees another node.
 *
 * - `suspect`: it did not answer a probe, and can still refute the suspicion
 * - `unanswered`: the observer itself gets no answer from it, but other members do
 * - `down`: the observer has given it up
 * - `absent`: the observer does not have it as a member
 * - `unknown`: there is no report of the observer
 */
export type Sight = "self" | "reachable" | "suspect" | "unanswered" | "unreachable" | "down" | "absent" | "unknown";

/** Rows are observers, columns are the observed. Both have the order of `nodes`. */
export interface ReachabilityMatrix {
  readonly nodes: readonly string[];
  readonly rows: readonly (readonly Sight[])[];
}

/** The members as they see each other, in the order of the report. */
export function reachabilityMatrix({ cluster, reports }: ClusterReport): ReachabilityMatrix {
  const nodes = cluster.members.map(({ node }) => node);
  const byNode = new Map(reports.map((report) => [report.node, report]));
  const silent = reports.filter(({ error }) => error?.code === "NO_ANSWER").map(({ node }) => idOf(node));
  const rows = nodes.map((observer) => {
    const explanation = byNode.get(observer)?.explanation;
    if (explanation === undefined) return nodes.map((node) => (node === observer ? "self" : "unknown"));
    return rowOf(observer, nodes, explanation, observer === cluster.self ? silent : []);
  });
  return { nodes, rows };
}

/** @param silent ids of nodes that did not answer the observer's request for a report */
function rowOf(
  observer: string,
  nodes: readonly string[],
  { failureDetector, ...explanation }: ClusterExplanation,
  silent: readonly string[],
): Sight[] {
  const members = new Map(explanation.members.map((member) => [member.node, member]));
  // Reports of large clusters leave out members that are up and reachable.
  const isCut = failureDetector.members >= members.size;
  const suspects = new Set(failureDetector.doubts.map(({ id }) => id));
  const unanswered = new Set([...failureDetector.indirect, ...silent]);
  return nodes.map((node) => {
    if (node === observer) return "self";
    const { status, reachability } = members.get(node) ?? {};
    if (status === undefined && !isCut) return "absent";
    if (status === "down" || status === "removed") return "down";
    if (reachability === "unreachable") return "unreachable";
    if (suspects.has(idOf(node))) return "suspect";
    return unanswered.has(idOf(node)) ? "unanswered" : "reachable";
  });
}

/** Whether something is wrong between the two nodes. */
export function isTrouble(sight: Sight | undefined): boolean {
  return sight !== undefined && sight !== "self" && sight !== "reachable" && sight !== "unknown";
}

/** Nodes with the same row and the same column, which one line of a large matrix can stand for. */
export interface Group {
  /** Positions in the matrix. */
  readonly indexes: readonly number[];
  /** How the nodes of the group see each other. Undefined for a single node. */
  readonly within: Sight | undefined;
}

/** Puts nodes together that see the others alike and are seen alike. Groups with trouble come first. */
export function groupAlike({ nodes, rows }: ReachabilityMatrix): Group[] {
  const groups = new Map<string, number[]>();
  for (const index of nodes.keys()) {
    // A node that reports counts as reachable to itself, so that its row can equal that of a node that it reaches.
    const itself = rows[index]?.includes("unknown") ? "unknown" : "reachable";
    const row = rows[index]?.map((sight) => (sight === "self" ? itself : sight));
    const column = rows.map((observer, other) => (other === index ? itself : observer[index]));
    const key = `${row?.join()}|${column.join()}`;
    groups.getOrInsert(key, []).push(index);
  }
  const found = [...groups.values()].map((indexes) => {
    const [first = 0, second] = indexes;
    return { indexes, within: second === undefined ? undefined : rows[first]?.[second] };
  });
  const troubles = ({ indexes: [index = 0] }: Group) => rows.filter((row) => isTrouble(row[index])).length;
  return found.sort((a, b) => troubles(b) - troubles(a));
}
