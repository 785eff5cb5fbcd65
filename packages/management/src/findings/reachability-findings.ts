import { addressOf } from "@rollcall/core/internal";
import { type ClusterReport, type Finding, reportOf } from "./cluster-report.js";
import { causeOf } from "./history.js";
import { withProcesses } from "./processes.js";
import { type ReachabilityMatrix, reachabilityMatrix } from "./reachability.js";
import { silentIdsOf } from "./silence.js";
import { enumerate, idOf, withShortTimes } from "./text.js";

/** Members that others cannot reach, from the most to the least serious. */
export function reachabilityFindings(clusterReport: ClusterReport): Finding[] {
  const matrix = reachabilityMatrix(clusterReport);
  const { nodes, rows } = matrix;
  const seenAs = (sight: string) => nodes.filter((_, column) => rows.some((row) => row[column] === sight));
  // Members that are down have left, or are reported as a loss. Some observers may not know that yet.
  const down = seenAs("down");
  const hasNoReport = (node: string) => reportOf(clusterReport, node)?.explanation === undefined;
  const silentIds = new Set(clusterReport.reports.flatMap(({ explanation }) => silentIdsOf(explanation)));
  const silent = nodes.filter((node) => silentIds.has(idOf(node)) && hasNoReport(node));
  const missed = new Set([...seenAs("unreachable"), ...silent]);
  // A member with a wrong address is taken for ended until it refutes that. Its report shows that it runs.
  const refuting = [...missed].filter((node) => !hasNoReport(node) && isOnlyRefused(clusterReport, node));
  const unreachable = nodes.filter((node) => missed.has(node) && !down.includes(node) && !refuting.includes(node));
  // Members that still answer this node are not lost, whatever others see.
  const lost = unreachable.filter(hasNoReport);
  const partly = unreachable.filter((node) => !lost.includes(node));
  // A member that has only missed the request for its report may be paused, which is no fault of a link.
  const indirect = clusterReport.reports.flatMap(({ explanation }) => explanation?.failureDetector.indirect ?? []);
  const late = seenAs("unanswered").filter((node) => !indirect.includes(idOf(node)));
  const doubted = new Set([...seenAs("suspect"), ...late, ...refuting]);
  const suspects = nodes.filter((node) => doubted.has(node) && !unreachable.includes(node) && !down.includes(node));
  return [
    ...(lost.length > 0 ? lostMembers(clusterReport, lost) : []),
    ...(partly.length > 0 ? [partlyReachable(clusterReport, matrix, partly)] : []),
    ...(unreachable.length === 0 ? brokenLinks(matrix, [...late, ...down]) : []),
    ...(suspects.length > 0 ? [suspected(suspects)] : []),
  ];
}

/** Whether all doubts about a member come from refused connections or from gossip, and none from its silence. */
function isOnlyRefused({ reports }: ClusterReport, node: string): boolean {
  const doubts = reports
    .flatMap(({ explanation }) => explanation?.failureDetector.doubts ?? [])
    .filter(({ id }) => id === idOf(node));
  return doubts.length > 0 && doubts.every(({ because }) => because === "refused" || because === "told");
}

function lostMembers(clusterReport: ClusterReport, lost: readonly string[]): Finding[] {
  const { members, self } = clusterReport.cluster;
  const more = nextStep(clusterReport);
  const doubts = clusterReport.reports.flatMap(({ explanation }) => explanation?.failureDetector.doubts ?? []);
  // An address that refuses connections belongs to a machine that runs.
  const refusing = new Set(doubts.filter(({ because }) => because === "refused").map(({ id }) => id));
  const ended = lost.filter((node) => refusing.has(idOf(node)) || causeOf(clusterReport, node) === "ended");
  const silent = lost.filter((node) => !ended.includes(node));
  if (silent.length > 1 && silent.length === members.length - 1) {
    const what = `${addressOf(self)} reaches none of the other members: ${enumerate(silent.map(addressOf))}.`;
    const todo = "Look from another member. If that one is well, this node is cut off from the network.";
    return [{ code: "NODE_ISOLATED", severity: "critical", what, todo, more }];
  }
  return [
    ...(silent.length > 0
      ? [withProcesses({ ...silentMembers(silent.map(addressOf), members.length), more }, silent, clusterReport)]
      : []),
    ...(ended.length > 0
      ? [withProcesses({ ...endedProcesses(ended.map(addressOf)), more }, ended, clusterReport)]
      : []),
  ];
}

function silentMembers(addresses: readonly string[], members: number): Finding {
  const names = enumerate(addresses);
  if (addresses.length === 1) {
    const todo =
      "Check whether its process is paused, its event loop is blocked, or its machine is off. If it runs, the network to it is broken.";
    return { code: "MEMBER_UNREACHABLE", severity: "critical", what: `No member reaches ${names}.`, todo };
  }
  const todo =
    "Check whether their machines run. If they do, the network is partitioned: find out what lies between the two sides.";
  return {
    code: "MEMBER_UNREACHABLE",
    severity: "critical",
    what: `${addresses.length} of ${members} members cannot be reached: ${names}.`,
    todo,
  };
}

function endedProcesses(addresses: readonly string[]): Finding {
  const names = enumerate(addresses);
  return addresses.length === 1
    ? {
        code: "PROCESS_ENDED",
        severity: "critical",
        what: `The process of ${names} has ended.`,
        todo: "Start it again, and read its last log lines.",
      }
    : {
        code: "PROCESS_ENDED",
        severity: "critical",
        what: `${addresses.length} processes have ended: ${names}.`,
        todo: "Start them again, and read their last log lines.",
      };
}

function partlyReachable(
  clusterReport: ClusterReport,
  { nodes, rows }: ReachabilityMatrix,
  partly: readonly string[],
): Finding {
  const columns = partly.map((node) => nodes.indexOf(node));
  const observers = nodes.filter((_, row) => columns.some((column) => rows[row]?.[column] === "unreachable"));
  const verb = observers.length === 1 ? "does" : "do";
  const what = `${enumerate(observers.map(addressOf))} ${verb} not reach ${enumerate(partly.map(addressOf))}, but other members do.`;
  return {
    code: "MEMBER_PARTLY_REACHABLE",
    severity: "critical",
    what,
    todo: "Check the network between them.",
    more: nextStep(clusterReport),
  };
}

/** Links that are broken although both nodes are reachable. The failure detector goes around them, but calls do not. */
function brokenLinks({ nodes, rows }: ReachabilityMatrix, ignored: readonly string[]): Finding[] {
  const links = nodes.flatMap((observer, row) =>
    nodes
      .filter((node, column) => rows[row]?.[column] === "unanswered" && !ignored.includes(node))
      .map((node) => ({ from: addressOf(observer), to: addressOf(node) })),
  );
  if (links.length === 0) return [];
  const pairs = new Set(links.map(({ from, to }) => [from, to].sort().join(" and ")));
  const [pair] = pairs;
  const ends = [...new Set(links.flatMap(({ from, to }) => [from, to]))];
  const what =
    pairs.size === 1
      ? `The link between ${pair} is broken.`
      : `${pairs.size} links between members are broken: see ${enumerate(ends)}.`;
  const todo = "Calls between them fail, although other members reach both. Check the network between them.";
  return [{ code: "LINK_BROKEN", severity: "warning", what, todo }];
}

function suspected(suspects: readonly string[]): Finding {
  const names = enumerate(suspects.map(addressOf));
  const what = `${names} ${suspects.length === 1 ? "has" : "have"} not responded for a moment.`;
  return {
    code: "MEMBER_SUSPECTED",
    severity: "notice",
    what,
    todo: "Wait. The failure detector decides within seconds.",
  };
}

/** What the downing strategy is about to do: the leader decides, so its report counts. */
function nextStep(clusterReport: ClusterReport): string | undefined {
  const { leader, self } = clusterReport.cluster;
  // A report can be two seconds old, so its node may not have noticed anything yet.
  const report = [leader, self]
    .map((node) => reportOf(clusterReport, node ?? ""))
    .find((each) => each?.explanation?.members.some(({ reachability }) => reachability === "unreachable"));
  // In the leader's sentence, "this node" is the leader, and not the node that the reader has asked.
  const author = report === undefined || report.node === self ? "this node" : addressOf(report.node);
  const because = report?.explanation?.downing.because?.replace(/\bthis node\b/g, author);
  const leaderless = leader === undefined ? "No member leads, so no node can join. " : "";
  return because === undefined ? undefined : `${leaderless}What the cluster does: ${withShortTimes(because)}`;
}
