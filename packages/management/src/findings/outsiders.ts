import { addressOf } from "@rollcall/core/internal";
import { NO_ANSWER_ADVICE, REFUSAL_ADVICE } from "./advice.js";
import type { ClusterReport } from "./cluster-report.js";
import { causeOf, changesOf, historyOf } from "./history.js";

/** How long a refused node counts as one that still tries, in milliseconds. Nodes try again at least every 30 s. */
const RECENT_MS = 45_000;
/** These follow from a leave or a loss, and the removed node shuts down by itself. They are no events of their own. */
const AFTER_REMOVAL: ReadonlySet<string> = new Set(["NODE_DOWN", "TOMBSTONED"]);

const FORMER_MEMBER = {
  reason: "The process of this former member has ended",
  todo: "Discovery still lists its address, so the members keep trying it.",
} as const;

/** A node that is listed, or has connected, and is not a member. */
export interface Outsider {
  /** Its address, or the host that its connections come from. */
  readonly address: string;
  /** Why it is not a member: the code of a refusal, or of a failed attempt to connect. */
  readonly code: string;
  /** The same in a few words, and as the node reports it. */
  readonly why: string;
  readonly reason: string;
  readonly todo: string;
  /** Whether one side refused the other. Otherwise there was no answer. */
  readonly isRefused: boolean;
  /** The age of the newest refusal. Undefined if members still try to reach the address. */
  readonly agoMs: number | undefined;
  /** The addresses of the members that report it. */
  readonly seenBy: readonly string[];
}

/** All nodes that did not get in, as the members report them. The newest come first. */
export function findOutsiders(clusterReport: ClusterReport): Outsider[] {
  const members = new Set(clusterReport.cluster.members.map(({ node }) => addressOf(node)));
  const stopped = new Set(
    historyOf(clusterReport).flatMap(({ node = "", change }) =>
      change === "down" && ["left", "ended"].includes(causeOf(clusterReport, node) ?? "") ? addressOf(node) : [],
    ),
  );
  const found = new Map<string, Outsider>();
  const add = (outsider: Outsider) => {
    if (members.has(outsider.address)) return;
    const key = `${outsider.address} ${outsider.code}`;
    const known = found.get(key);
    const seenBy = [...new Set([...(known?.seenBy ?? []), ...outsider.seenBy])];
    const isNewer = known === undefined || (outsider.agoMs ?? 0) < (known.agoMs ?? 0);
    found.set(key, { ...(isNewer ? outsider : known), seenBy });
  };
  for (const report of clusterReport.reports) {
    const { node, explanation } = report;
    const seenBy = [addressOf(node)];
    for (const endpoint of explanation?.join.endpoints ?? []) {
      const { endpoint: address, state, lastCode: code, lastReason: reason = "", lastAnswered = false } = endpoint;
      if (code === undefined || state === "joined" || state === "self") continue;
      const [why, todo] = (lastAnswered ? adviceFor(code) : undefined) ?? NO_ANSWER_ADVICE;
      // The reason of a failed connection suggests a wrong setting, which misleads here.
      const former = code === "CONNECT_FAILED" && stopped.has(address) ? FORMER_MEMBER : undefined;
      add({ address, code, why, reason, todo, ...former, isRefused: lastAnswered, agoMs: undefined, seenBy });
    }
    for (const { code, reason, peer, remote, agoMs } of explanation?.refusals ?? []) {
      const advice = adviceFor(code);
      if (advice === undefined || AFTER_REMOVAL.has(code)) continue;
      const [why, todo] = advice;
      const address = peer === undefined ? hostOf(remote) : addressOf(peer);
      // The repaired node has joined. If another node of that host is still refused, its next attempt shows that.
      const hasJoined = changesOf(report).some(
        (later) =>
          later.agoMs < agoMs &&
          (later.change === "joining" || later.change === "up") &&
          hostOf(addressOf(later.node ?? "")) === hostOf(peer === undefined ? remote : address),
      );
      if (hasJoined) continue;
      add({ address, code, why, reason, todo, isRefused: true, agoMs, seenBy });
    }
  }
  const all = [...found.values()];
  // A node that is refused before it says its name is also known by the endpoint that members dial.
  const isNamed = ({ address, code }: Outsider) =>
    all.some((other) => other.address !== address && other.code === code && hostOf(other.address) === address);
  return all.filter((outsider) => !isNamed(outsider)).sort((a, b) => (a.agoMs ?? 0) - (b.agoMs ?? 0));
}

/** The nodes that still try to join, and are refused. */
export function findRefused(clusterReport: ClusterReport): Outsider[] {
  return findOutsiders(clusterReport).filter(
    ({ isRefused, code, agoMs = 0 }) =>
      isRefused && agoMs < RECENT_MS && adviceFor(code) !== undefined && !AFTER_REMOVAL.has(code),
  );
}

function adviceFor(code: string): readonly [why: string, todo: string] | undefined {
  return REFUSAL_ADVICE[code as keyof typeof REFUSAL_ADVICE];
}

/** `host` of `host:port`. */
function hostOf(address: string): string {
  return address.replace(/:\d+$/, "");
}
