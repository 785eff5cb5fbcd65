import type { ClusterExplanation } from "@rollcall/cluster";
import { addressOf, count, enumerate, indent, seconds } from "@rollcall/core/internal";
import { processText } from "@rollcall/management/internal";
import { type Palette, plainPalette } from "../terminal/terminal.js";
import { columns } from "../terminal/text.js";
import { optionalFacts } from "./optional-facts.js";
import { workFacts } from "./work-facts.js";

type Detector = ClusterExplanation["failureDetector"];
type Doubt = Detector["doubts"][number];

const REASONS: Readonly<Record<Doubt["because"], string>> = {
  silent: "it does not respond",
  refused: "its address refuses connections",
  replaced: "another incarnation listens at its address",
  told: "other nodes report it",
  answered: "it responded",
};

export interface FormatExplanationOptions {
  /** Default: no colours. */
  readonly palette?: Palette;
  /** Returns a display name for the node at an address (`host:port`). */
  readonly nameOf?: (address: string) => string | undefined;
}

type Endpoint = ClusterExplanation["join"]["endpoints"][number];
type RefusalExplanation = ClusterExplanation["refusals"][number];

/** Formats the result of `cluster.explain()` as text, one labelled line per topic. */
export function formatExplanation(explanation: ClusterExplanation, options: FormatExplanationOptions = {}): string {
  const { palette = plainPalette, nameOf = () => undefined } = options;
  const { self, status, situation, leader, converged, members, join, announcement, rejections, refusals } = explanation;
  const { failureDetector, downing } = explanation;
  const called = (address: string) => {
    const name = nameOf(address);
    return name === undefined ? address : `${name} ${palette("dim", address)}`;
  };
  const calledById = (id: string) => {
    const node = members.find((member) => member.node.endsWith(`#${id}`))?.node;
    return node === undefined ? `#${id}` : called(addressOf(node));
  };
  const own = addressOf(self);
  const facts: [label: string, value: string, list?: string[]][] = [
    ["node", `${called(own)} ${palette("dim", `(${self})`)}`],
    ["status", `${palette("bold", status)} (${situation.code}: ${situation.message})`],
    ["leader", leader === undefined ? "none" : `${called(leader)}${leader === own ? ", this node" : ""}`],
    ["converged", convergence(converged, leader === own)],
    ["members", String(members.length), columns(members.map((member) => memberRow(member, called)))],
    [
      "failures",
      detectorState(failureDetector),
      columns(failureDetector.doubts.map((doubt) => doubtRow(doubt, calledById))),
    ],
    ["downing", downingState(downing)],
    ["joining", `${join.situation.code}: ${join.situation.message}`],
    ["discovery", discoveryState(join)],
    ["endpoints", String(join.endpoints.length), columns(join.endpoints.map((each) => endpointRow(each, called)))],
    ["announced", announcementState(announcement)],
    ["rejections", tally(rejections), columns(refusals.map(refusalRow))],
    ...optionalFacts(explanation, called, addressOf),
    ...workFacts(explanation),
    ["traffic", traffic(explanation.associations)],
    ["dropped", tally({ ...explanation.dropped, ...losses(explanation.associations) })],
  ];
  const width = Math.max(...facts.map(([label]) => label.length));
  return facts
    .map(([label, value, list = []]) => {
      const first = `${palette("dim", label.padEnd(width))}  ${value}`;
      return [first, ...list.map((line) => indent(line, " ".repeat(width + 4)))].join("\n");
    })
    .join("\n");
}

function convergence(converged: boolean, leads: boolean): string {
  if (converged) return "yes";
  return leads
    ? "not yet: some reachable members have not confirmed the current membership"
    : "not as far as this node knows; ask the leader";
}

function memberRow(member: ClusterExplanation["members"][number], called: (address: string) => string): string[] {
  return [
    called(addressOf(member.node)),
    member.status,
    member.reachability,
    ...(member.process ? [processText(member.process)] : []),
  ];
}

function refusalRow({ code, reason, peer, remote, refusedBy, agoMs }: RefusalExplanation): string[] {
  const other = peer === undefined ? remote : addressOf(peer);
  const direction = refusedBy === "us" ? `sent to ${other}` : `received from ${other}`;
  return [code, direction, `${seconds(agoMs)} ago`, reason];
}

function endpointRow(endpoint: Endpoint, called: (address: string) => string): string[] {
  const { state, attempts, listed, requested, lastCode, lastReason, nextRetryInMs } = endpoint;
  const origin =
    [...(listed ? ["listed"] : []), ...(requested ? ["requested"] : [])].join(" and ") || "no longer listed";
  const details = [
    ...(attempts > 0 ? [count(attempts, "attempt")] : []),
    ...(lastCode === undefined ? [] : [`last failure: ${lastCode} (${lastReason})`]),
    ...(nextRetryInMs === undefined ? [] : [`next attempt in ${seconds(nextRetryInMs)}`]),
  ];
  return [called(endpoint.endpoint), state, origin, details.join("; ")];
}

function discoveryState({ discovery }: ClusterExplanation["join"]): string {
  if (discovery === undefined) return "none";
  const { name, state, listed, listingAgeMs = 0, lastError, retryInMs } = discovery;
  return [
    `${name} is ${state}`,
    listed === undefined ? "no listing yet" : `lists ${count(listed, "instance")}`,
    ...(listingAgeMs > 0 ? [`as of ${seconds(listingAgeMs)} ago`] : []),
    ...(lastError === undefined ? [] : [`last error: ${lastError.message} (${lastError.code})`]),
    ...(retryInMs === undefined ? [] : [`next attempt in ${seconds(retryInMs)}`]),
  ].join(", ");
}

function announcementState({ state, lastError }: ClusterExplanation["announcement"]): string {
  const said = state === "announced" ? "yes" : state;
  return lastError === undefined ? said : `${said}; last error: ${lastError}`;
}

function traffic({ open, sentFrames, sentBytes, receivedFrames, receivedBytes }: ClusterExplanation["associations"]) {
  const sent = `sent ${count(sentFrames, "frame")} (${count(sentBytes, "byte")})`;
  const received = `received ${count(receivedFrames, "frame")} (${count(receivedBytes, "byte")})`;
  return `${count(open, "open association")}; ${sent}, ${received}`;
}

/** The counters that are 0 on a healthy node. */
function losses(associations: ClusterExplanation["associations"]): Record<string, number> {
  const entries = Object.entries(associations).filter(([name]) => !/^(open|sent|received)/.test(name));
  return Object.fromEntries(entries);
}

/** `duplicate node ids 2, undecodable frames 1`. Error codes stay as they are. */
function tally(counts: Readonly<Record<string, number>>): string {
  const words = (name: string) =>
    /^[A-Z_]+$/.test(name) ? name : name.replaceAll(/[A-Z]/g, (c) => ` ${c.toLowerCase()}`);
  const some = Object.entries(counts).filter(([, number]) => number > 0);
  return some.map(([name, number]) => `${words(name)} ${number}`).join(", ") || "none";
}

/** How many members the failure detector suspects, and how healthy this node is. */
function detectorState({ members, doubts, localHealth, counters, ...pace }: Detector): string {
  const health =
    localHealth === 0
      ? "local health is good"
      : `local health is poor (${localHealth}): it probes every ${seconds(pace.probeIntervalMs)} and waits ` +
        `${seconds(pace.probeTimeoutMs)} for a response`;
  return [
    `${count(members, "other member")}, ${doubts.length || "none"} suspect or unreachable`,
    health,
    ...(counters.stalls > 0 ? [`${count(counters.stalls, "stall")} of this process`] : []),
  ].join("; ");
}

/** @param called returns the display name of a node id */
function doubtRow(doubt: Doubt, called: (nodeId: string) => string): string[] {
  const { id, reachability, sinceMs, because, suspectedBy, unreachableInMs, disconnected } = doubt;
  const details = [
    REASONS[because],
    ...(suspectedBy.length > 0 ? [`suspected by ${enumerate(suspectedBy.map(called))}`] : []),
    ...(disconnected ? ["no connection to it"] : []),
    ...(unreachableInMs === undefined ? [] : [`unreachable in ${seconds(unreachableInMs)} unless it responds`]),
  ];
  return [called(id), reachability, `for ${seconds(sinceMs)}`, details.join("; ")];
}

function downingState({
  strategy,
  because,
  record,
  suspended,
  takeoverWaitsFor,
}: ClusterExplanation["downing"]): string {
  const held =
    suspended === undefined ? "" : ` What this node owns has been suspended for ${seconds(suspended.forMs)}.`;
  const awaited =
    takeoverWaitsFor === undefined ? "" : " No instance starts until the members that are down have stopped.";
  return `${record?.arbiter === "record" ? "cluster record" : strategy}: ${because}${held}${awaited}`;
}
