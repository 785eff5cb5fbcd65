import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { type Cause, causeOf, historyOf, type PastChange } from "./history.js";
import { findRefused } from "./outsiders.js";
import { missedAt, withProcesses } from "./processes.js";
import { recentLosses } from "./recent-losses.js";
import { clockTime, enumerate } from "./text.js";

/** How long a lost member is a warning, and then a notice, in milliseconds. */
const RECENT_MS = 3_600_000;
const REMEMBERED_MS = 24 * RECENT_MS;
/** Losses with one cause are one event if they are this close, in milliseconds. Silence takes longer to detect. */
const SAME_EVENT_MS = { ended: 5_000, silent: 30_000, downed: 5_000 } as const;

/** A member that is down. */
interface Departure {
  readonly node: string;
  readonly address: string;
  readonly cause: Cause;
  /** When it became unreachable, or else when it was downed. */
  readonly at: number;
}

type Loss = Departure & { readonly cause: Exclude<Cause, "left"> };

/**
 * Members that the cluster has lost. Those that no node has replaced get one finding for each event, newest first.
 *
 * A report has only the latest 20 changes of the membership, so a loss can disappear before its time is over.
 */
export function lossFindings(clusterReport: ClusterReport): Finding[] {
  const now = timeOf(clusterReport);
  const losses = lossesSince(now - REMEMBERED_MS, clusterReport);
  const vacant = groupByEvent(losses.reverse()).map((event) => {
    const [{ at }] = event;
    const severity = at < now - RECENT_MS ? "notice" : "warning";
    return withProcesses({ severity, ...describe(event, clusterReport) }, nodesOf(event), clusterReport);
  });
  return [...vacant, ...recentLosses(clusterReport, nodesOf(losses))];
}

/** The addresses of the lost members that are still a warning. */
export function recentlyLost(clusterReport: ClusterReport): string[] {
  return lossesSince(timeOf(clusterReport) - RECENT_MS, clusterReport).map(({ address }) => address);
}

function timeOf({ reports }: ClusterReport): number {
  return Math.max(...reports.map(({ at = 0 }) => at));
}

function lossesSince(since: number, clusterReport: ClusterReport): Loss[] {
  const living = clusterReport.cluster.members.filter(({ status }) => status !== "down");
  // A process that runs at the address again and is refused has a finding of its own.
  const taken = new Set([...living, ...findRefused(clusterReport)].map(({ address }) => address));
  return findVacancies(clusterReport)
    .filter(isLoss)
    .filter(({ address, at }) => !taken.has(address) && at > since);
}

function nodesOf(losses: readonly Loss[]): string[] {
  return losses.map(({ node }) => node);
}

function isLoss(departure: Departure): departure is Loss {
  return departure.cause !== "left";
}

/**
 * The departures that no new member has made up for, oldest first. A new member replaces the one that was lost at its
 * address. Otherwise it replaces the latest departure, because platforms start successors at other addresses.
 */
function findVacancies(clusterReport: ClusterReport): Departure[] {
  const history = historyOf(clusterReport)
    .filter(({ change }) => change !== "leading")
    .reverse();
  const changesByNode = Map.groupBy(history, ({ node }) => node);
  const departures = new Map<PastChange, Departure>();
  for (const [node = "", changes] of changesByNode) {
    const index = changes.findIndex(({ change }) => change === "down");
    const before = changes[index - 1];
    const start = before?.change === "unreachable" ? before : changes[index];
    const cause = causeOf(clusterReport, node);
    if (start === undefined || cause === undefined) continue;
    // A restarted process can join before its predecessor is down.
    const successor = history
      .slice(history.indexOf(changes[0] as PastChange), history.indexOf(start))
      .find(
        (each) => each.node !== node && each.change === "joining" && addressOf(each.node ?? "") === addressOf(node),
      );
    departures.set(successor ?? start, { node, address: addressOf(node), cause, at: start.at });
  }
  const vacancies: Departure[] = [];
  for (const step of history) {
    const departure = departures.get(step);
    if (departure !== undefined) vacancies.push(departure);
    const isArrival = changesByNode.get(step.node)?.[0] === step && (step.change === "joining" || step.change === "up");
    if (!isArrival) continue;
    const same = vacancies.findLastIndex((each) => isLoss(each) && each.address === addressOf(step.node ?? ""));
    if (same >= 0) vacancies.splice(same, 1);
    else vacancies.pop();
  }
  return vacancies;
}

function groupByEvent(losses: readonly Loss[]): [Loss, ...Loss[]][] {
  const events: [Loss, ...Loss[]][] = [];
  for (const loss of losses) {
    const same = events.find(([{ at, cause }]) => cause === loss.cause && at - loss.at <= SAME_EVENT_MS[cause]);
    if (same === undefined) events.push([loss]);
    else same.push(loss);
  }
  return events;
}

function describe(event: readonly [Loss, ...Loss[]], clusterReport: ClusterReport): Omit<Finding, "severity"> {
  const addresses = event.map(({ address }) => address).sort();
  const names = enumerate(addresses);
  const time = clockTime(Math.min(...event.flatMap(({ at, node }) => [at, missedAt(clusterReport, node)])));
  const isOne = event.length === 1;
  const were = isOne ? "was" : "were";
  switch (event[0].cause) {
    case "ended":
      return {
        code: "MEMBER_CRASHED",
        what: `The ${isOne ? "process" : "processes"} of ${names} ended at ${time} without leaving the cluster.`,
        todo: isOne
          ? "Start it again, and read its last log lines. For a planned stop, call system.shutdown() first."
          : "Start them again, and read their last log lines. For a planned stop, call system.shutdown() first.",
      };
    case "downed":
      return {
        code: "MEMBER_DOWNED",
        what: `${names} ${were} downed at ${time}, although other members reached ${isOne ? "it" : "them"}.`,
        todo: `Restart ${isOne ? "it" : "them"}. The cause is rollcall down, cluster.down() or the downing strategy: see the log.`,
      };
    case "silent":
      return {
        code: "MEMBER_LOST",
        what: `${names} stopped responding before ${time} and ${were} removed from the cluster.`,
        todo: silenceAdvice(addresses, clusterReport),
      };
  }
}

/** Members keep dialling listed addresses. How those attempts fail tells a paused process from a broken network. */
function silenceAdvice(addresses: readonly string[], { reports }: ClusterReport): string {
  const endpoints = reports.flatMap(({ explanation }) => explanation?.join.endpoints ?? []);
  const allFailWith = (code: string) =>
    addresses.every((address) => endpoints.some(({ endpoint, lastCode }) => endpoint === address && lastCode === code));
  const isOne = addresses.length === 1;
  if (allFailWith("HANDSHAKE_TIMED_OUT")) {
    return isOne
      ? "Its port still accepts connections, so the process is probably paused or blocked. Restart it."
      : "Their ports still accept connections, so the processes are probably paused or blocked. Restart them.";
  }
  if (allFailWith("CONNECT_TIMED_OUT")) {
    return isOne
      ? "Connections to it time out: its machine is off, or the network is partitioned. If it runs, it may form a second cluster: repair the network."
      : "Connections to them time out: their machines are off, or the network is partitioned. If they run, they may form a second cluster: repair the network.";
  }
  if (allFailWith("NODE_DOWN")) return "The network works, but only a new process can join. Restart each removed node.";
  return isOne
    ? "If its process is paused or its machine is off, restart it. If it runs, the network is partitioned, and it may form a second cluster: repair the network."
    : "If they still run, the network is partitioned, and they may form a second cluster: repair the network. Otherwise restart them.";
}
