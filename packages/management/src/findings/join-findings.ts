import { addressOf } from "@rollcall/core/internal";
import type { MemberReport, NodeReport } from "../reports.js";
import { HANDSHAKE_ADVICE, JOIN_ADVICE } from "./advice.js";
import { type ClusterReport, type Finding, reportOf } from "./cluster-report.js";
import { causeOf, changesOf } from "./history.js";
import { recentlyLost } from "./losses.js";
import { checkAdvice, correctionOf, serverOf } from "./mechanisms.js";
import type { RelatedFinding } from "./outages.js";
import { findRefused } from "./outsiders.js";
import { wasInOutage } from "./recovery.js";
import { enumerate } from "./text.js";

/** A node that starts needs no attention before this time has passed. */
const START_MS = 30_000;
/** The longest backoff of discovery, with its jitter and the time for the attempt. */
const NEXT_ATTEMPT_MS = 40_000;

const JOIN_FAILURES: readonly string[] = ["REJECTED", "UNREACHABLE", "DISCOVERY_FAILING"];
/** These do not pass by themselves. Listed nodes that do not respond may be starting, too. */
const START_FAULTS: readonly string[] = ["REJECTED", "DISCOVERY_FAILING", "NO_DISCOVERY"];

/** If the node that reports is no member any more, its view of the others is outdated, and this is the only finding. */
export function ownEnd(clusterReport: ClusterReport): Finding | undefined {
  const { members, self } = clusterReport.cluster;
  const code = reportOf(clusterReport, self)?.explanation?.situation.code;
  if (code !== "DOWN" && code !== "STOPPED" && members.some(({ node }) => node === self)) return undefined;
  const what = causeOf(clusterReport, self) === "left" ? "has left" : "was removed from";
  const todo = "Restart its process: only a new process can join. Ask another node for the state of the cluster.";
  return { code: "NODE_ENDED", severity: "critical", what: `${addressOf(self)} ${what} the cluster.`, todo };
}

/** Nodes that are not in the cluster, beginning with the one that reports. */
export function joinFindings(clusterReport: ClusterReport): Finding[] {
  const self = reportOf(clusterReport, clusterReport.cluster.self);
  const others = clusterReport.reports.filter((report) => report !== self);
  const own = ownFindings(self);
  // The finding on a node that has found no other members names the cause already.
  const cause = own.length > 0 ? self?.explanation?.join.situation.code : undefined;
  return [
    ...own,
    ...leaderless(clusterReport),
    ...others.flatMap(
      (report) => starting(report, "notice") ?? notUp(report, isStarting(report) ? "notice" : "warning"),
    ),
    ...(cause === "REJECTED" ? [] : refused(clusterReport)),
    ...(cause === undefined ? unreached(clusterReport) : []),
  ];
}

/** Members do without their registry, so this comes last. */
export function registryFindings(clusterReport: ClusterReport): Finding[] {
  const self = reportOf(clusterReport, clusterReport.cluster.self);
  const isNamed = self?.explanation?.join.situation.code === "DISCOVERY_FAILING" && ownFindings(self).length > 0;
  return isNamed ? [] : registryFailures(clusterReport);
}

function ownFindings(self: NodeReport | undefined): Finding[] {
  return self === undefined ? [] : [...(starting(self, "warning") ?? notUp(self, "critical")), ...alone(self)];
}

/** A program can take long to load before its node joins, so the age of the process says too little. */
function isStarting(report: NodeReport): boolean {
  return (report.uptimeMs ?? 0) < START_MS || changesOf(report).every(({ agoMs }) => agoMs < START_MS);
}

/**
 * Undefined unless the node has just started, and has met nothing that an operator has to correct.
 *
 * @param severity a warning for the node that reports, because it cannot say yet that the cluster is well
 */
function starting(report: NodeReport, severity: Finding["severity"]): Finding[] | undefined {
  if (report.explanation === undefined || !isStarting(report)) return undefined;
  const { downing, join, situation, status } = report.explanation;
  const hasFault = START_FAULTS.includes(join.situation.code) || downing.record?.problem !== undefined;
  if (status !== "joining" || hasFault) return undefined;
  const what = `${addressOf(report.node)} is starting, and is not up yet.`;
  const more = situation.code === "NOBODY_FOUND" ? join.situation.message : sentence(situation.message);
  return [{ code: "NODE_NOT_UP", severity, what, todo: "Wait a moment.", more }];
}

/** The node's own advice considers its settings. */
function adviceOn({ join, joinAdvice }: NonNullable<NodeReport["explanation"]>): [why: string, todo: string] {
  const { discovery, endpoints, situation } = join;
  const responds =
    endpoints.some(({ lastCode }) => lastCode) && !endpoints.some(({ lastCode }) => lastCode?.startsWith("CONNECT_"));
  const [why, todo] = situation.code === "UNREACHABLE" && responds ? HANDSHAKE_ADVICE : JOIN_ADVICE[situation.code];
  if (joinAdvice) return [why, sentence(joinAdvice)];
  const correction = situation.code === "DISCOVERY_FAILING" && discovery && correctionOf(discovery);
  return [why, correction || todo];
}

function sentence(advice: string): string {
  return `${advice.charAt(0).toUpperCase()}${advice.slice(1)}.`;
}

function notUp({ node, explanation }: NodeReport, severity: Finding["severity"]): Finding[] {
  if (explanation === undefined || explanation.situation.code === "UP") return [];
  const { situation, join } = explanation;
  const address = addressOf(node);
  if (situation.code === "AWAITING_FORMATION" && JOIN_FAILURES.includes(join.situation.code)) {
    const [why, todo] = adviceOn(explanation);
    // The message begins by saying that no cluster exists, which this node cannot know.
    const more = `${join.situation.message} It forms no cluster of its own yet: ${situation.message.replace(/^.*?: /, "")}.`;
    return [{ code: "NO_MEMBERS_FOUND", severity, what: `${address} has found no other members: ${why}.`, todo, more }];
  }
  switch (situation.code) {
    // A member that is down has left, or is reported as a loss.
    case "DOWN":
    case "STOPPED":
      return [];
    case "LEAVING":
      return [
        {
          code: "NODE_LEAVING",
          severity: "notice",
          what: `${address} is leaving the cluster.`,
          todo: "Nothing, if this is planned.",
        },
      ];
    case "NOBODY_FOUND": {
      const [why, todo] = adviceOn(explanation);
      return [
        {
          code: "NO_MEMBERS_FOUND",
          severity,
          what: `${address} has found no other members: ${why}.`,
          todo,
          more: join.situation.message,
        },
      ];
    }
    default: {
      const [cause, advice] = situation.message.split(/\. (?=If that cluster)/);
      if (advice !== undefined)
        return [{ code: "NODE_NOT_UP", severity, what: `${address} is not up yet: ${cause}.`, todo: `${advice}.` }];
      const todo =
        explanation.downing.record?.problem === undefined
          ? "Wait a moment. If it lasts, look for members that cannot be reached."
          : checkAdvice(explanation.leases?.[0]?.name);
      return [{ code: "NODE_NOT_UP", severity, what: `${address} is not up yet: ${situation.message}.`, todo }];
    }
  }
}

/** A node that formed a cluster of its own, although it knows other addresses. */
function alone(report: NodeReport): Finding[] {
  const { node, explanation } = report;
  // Skip a node that has had peers: it is the last member of a larger cluster.
  if (changesOf(report).some((change) => change.node !== undefined && change.node !== node)) return [];
  if (explanation?.situation.code !== "UP" || explanation.members.length > 1) return [];
  const { code, message } = explanation.join.situation;
  if (!JOIN_FAILURES.includes(code)) return [];
  const [why, todo] = adviceOn(explanation);
  const what = `${addressOf(node)} has formed a cluster alone, because it found no other members: ${why}.`;
  return [{ code: "FORMED_ALONE", severity: "critical", what, todo, more: message }];
}

function leaderless({ cluster: { leader, members, self } }: ClusterReport): Finding[] {
  const isUp = members.some(({ node, status }) => node === self && status === "up");
  // The finding on unreachable members says that none leads.
  if (leader !== undefined || !isUp || members.some(isMissed)) return [];
  const todo = "Bring back the missing members. Until then, no node can join, and none is removed.";
  return [{ code: "NO_LEADER", severity: "critical", what: "No member leads, because too few are reachable.", todo }];
}

function isMissed({ reachability, status }: MemberReport): boolean {
  return reachability === "unreachable" && status !== "down";
}

function refused(clusterReport: ClusterReport): Finding[] {
  return [...Map.groupBy(findRefused(clusterReport), ({ why }) => why)].map(([why, outsiders]) => {
    const addresses = enumerate(outsiders.map(({ address }) => address));
    const what = `${outsiders.length === 1 ? "A node" : "Nodes"} at ${addresses} cannot join: ${why}.`;
    return { code: "NODE_CANNOT_JOIN", severity: "warning", what, todo: outsiders[0]?.todo ?? "" };
  });
}

/** A notice, because a spare address in a static list is ordinary. A refused node and a lost member have findings of their own. */
function unreached(clusterReport: ClusterReport): Finding[] {
  const { cluster, reports } = clusterReport;
  const known = [
    ...cluster.members.map(({ node }) => addressOf(node)),
    ...findRefused(clusterReport).map(({ address }) => address),
    ...recentlyLost(clusterReport),
  ];
  const all = reports.flatMap(({ explanation }) => explanation?.unreached ?? []);
  const addresses = [...new Set(all.flatMap(({ addresses }) => addresses)).difference(new Set(known))].sort();
  const first = all.find((each) => each.addresses.includes(addresses[0] as string));
  if (first === undefined) return [];
  return [
    {
      code: "LISTED_NOT_JOINED",
      severity: "notice",
      what: `${enumerate(addresses)} ${addresses.length === 1 ? "is listed, and has" : "are listed, and have"} not joined.`,
      todo: sentence(first.advice),
      more: first.message,
    },
  ];
}

/** Whether the discovery of a node failed with its backend, and only waits for its next attempt. */
function awaitsRetry(report: NodeReport): boolean {
  const { backend, join } = report.explanation ?? {};
  const isRecent = (backend?.lastOutage?.endedAgoMs ?? Infinity) < NEXT_ATTEMPT_MS;
  return (
    isRecent &&
    backend?.settings.includes("discovery") === true &&
    wasInOutage(report, join?.discovery?.listingAgeMs ?? Infinity)
  );
}

/** Members that cannot read the registry, or register in it. An outage causes both, and is one finding. */
function registryFailures({ reports }: ClusterReport): RelatedFinding[] {
  const unlisted = reports.filter(({ explanation }) => {
    const { state, failures = 0 } = explanation?.join.discovery ?? {};
    // A further attempt is no recovery yet.
    return state === "retrying" || (state === "opening" && failures > 0);
  });
  const unregistered = reports.filter(({ explanation }) => explanation?.announcement.lastError !== undefined);
  const namesOf = (failing: readonly NodeReport[]) => enumerate(failing.map(({ node }) => addressOf(node)).sort());
  const discovery = unlisted[0]?.explanation?.join.discovery;
  const todoFor = (advice: string) => `${advice} The members stay connected, but new nodes may not find them.`;
  if (discovery?.lastError !== undefined && unlisted.every(awaitsRetry)) {
    const what = `Discovery failed on ${namesOf(unlisted)} during an outage of ${serverOf(discovery.name)}, which is over.`;
    return [
      { code: "DISCOVERY_FAILING", severity: "notice", what, todo: "Nothing. The nodes try again by themselves." },
    ];
  }
  if (discovery?.lastError !== undefined) {
    const what = `Discovery (${discovery.name}) fails on ${namesOf(unlisted)}.`;
    const correction = correctionOf(discovery);
    return [
      {
        code: "DISCOVERY_FAILING",
        severity: "warning",
        what,
        todo: todoFor(correction ?? checkAdvice(discovery.name)),
        more: correction === undefined ? discovery.lastError.message : undefined,
        outage: { service: "discovery", name: discovery.name },
      },
    ];
  }
  const more = unregistered[0]?.explanation?.announcement.lastError;
  if (more === undefined) return [];
  const outage = { service: "discovery", name: unregistered[0]?.explanation?.join.discovery?.name ?? "" } as const;
  return [
    {
      code: "REGISTRATION_FAILING",
      severity: "warning",
      what: `${namesOf(unregistered)} cannot register in ${serverOf(outage.name)}.`,
      todo: todoFor(checkAdvice(outage.name)),
      more,
      outage,
    },
  ];
}
