import { findCandidates, type LeadershipOptions } from "../leadership/leadership.js";
import type { ClusterCore } from "./cluster-core.js";

/** Why a node is not up, or that it is up. */
export const NODE_SITUATIONS = Object.freeze({
  UP: "the node is up",
  NOBODY_FOUND: "no other member is known yet; `explain().join` shows what was tried",
  TOO_FEW_MEMBERS: "fewer members are reachable than settings.leadership.minimumMembers",
  AWAITING_CONVERGENCE: "the leader waits until all members hold the same membership",
  AWAITING_FORMATION: "this node has not joined a cluster, and waits before it forms one",
  AWAITING_LEADER: "another node leads and has not made this one up yet",
  NO_SERVER: "this client cannot use a cluster",
  LEAVING: "the node is leaving",
  DOWN: "the node has been downed; only a new incarnation may join",
  STOPPED: "the system has been shut down",
} as const);

export type NodeSituation = keyof typeof NODE_SITUATIONS;

/**
 * Why a node is not up, or that it is up, as a code and a sentence.
 *
 * @param leaving whether the program has begun to shut the node down. Its status changes later
 */
export function nodeSituation(
  core: ClusterCore,
  leadership: LeadershipOptions,
  stopped: boolean,
  leaving = false,
  clientProblem: string | undefined = undefined,
): { readonly code: NodeSituation; readonly message: string } {
  const situation = (code: NodeSituation, detail = "") => ({ code, message: `${NODE_SITUATIONS[code]}${detail}` });
  const self = core.self;
  if (stopped) return situation("STOPPED");
  if (leaving) return situation("LEAVING");
  if (self === undefined || self.status === "down") return situation("DOWN");
  if (self.status === "leaving") return situation("LEAVING");
  if (clientProblem !== undefined) return situation("NO_SERVER", `: ${clientProblem}`);
  if (self.status === "up") return situation("UP");
  if (core.table.size === 1 && leadership.minimumMembers > 1) {
    return situation("NOBODY_FOUND", `; settings.leadership.minimumMembers is ${leadership.minimumMembers}`);
  }
  if (core.leader === undefined) {
    const { eligible } = findCandidates(core.table.members());
    return situation("TOO_FEW_MEMBERS", `: ${eligible} of ${leadership.minimumMembers}`);
  }
  const problem = core.arbiter?.explain().problem;
  const unrecorded = problem === undefined ? "" : `; this node cannot use the member list in the registry: ${problem}`;
  const unmet = core.arbiter?.unmet.slice(0, 5).map(({ address }) => address) ?? [];
  const unconnected = unmet.length === 0 ? "" : `; this node has no connection to ${unmet.join(", ")} yet`;
  if (!core.isLeader) return situation("AWAITING_LEADER", `: ${core.leader.node}${unconnected}${unrecorded}`);
  const hold = core.formationHold;
  const awaited = hold === undefined || hold.code === "LEASE" ? core.arbiter?.awaited : undefined;
  if (awaited !== undefined && problem === undefined) return situation("AWAITING_FORMATION", `: ${awaited}`);
  if (hold !== undefined) return situation("AWAITING_FORMATION", `: ${hold.because}`);
  if (core.convergence.converged && core.arbiter?.admits(core.selfId) === false) {
    return situation("AWAITING_FORMATION", `: the member list in the registry does not have it yet${unrecorded}`);
  }
  const missing = [...core.convergence.missing()].slice(0, 5).map((member) => member.node.address);
  return situation("AWAITING_CONVERGENCE", missing.length === 0 ? "" : `; not heard from yet: ${missing.join(", ")}`);
}
