/** Conditions that the steps of the demo wait for. Each returns what is still missing, or nothing if it holds. */
import { count } from "@rollcall/core/internal";
import type { NodeView, Sight, Sighting } from "./node-view.js";

type Views = readonly NodeView[];

export function allListen(nodes: Views): string[] {
  return nodes
    .filter(({ address, members }) => address === undefined || !members.has(address))
    .map(({ name }) => `${name} is not listening yet`);
}

/** Every node's discovery lists every other node. */
export function allFound(nodes: Views): string[] {
  return unreached(nodes, "found", "has not found");
}

/** Every node sees every node up. */
export function allUp(nodes: Views): string[] {
  return nodes.flatMap((node) =>
    nodes.flatMap(({ name, address = "" }) => {
      const seen = node.members.get(address)?.status;
      if (seen === "up") return [];
      const other = name === node.name ? "itself" : name;
      return [seen === undefined ? `${node.name} does not see ${other}` : `${node.name} sees ${other} ${seen}, not up`];
    }),
  );
}

/** Every node sees the same leader, and it is one of these nodes. */
export function oneLeader(nodes: Views): string[] {
  const leaders = new Set(nodes.map(({ leader }) => leader));
  const [leader] = leaders;
  if (leaders.size === 1 && nodes.some(({ address }) => address !== undefined && address === leader)) return [];
  return nodes.map((node) => `${node.name} sees ${leaderName(node, nodes)}`);
}

/** Every node has called the actor of every other node and received an answer. */
export function allCalled(nodes: Views): string[] {
  return unreached(nodes, "called", "has no response from the greeter of");
}

/** The leader hosts the singleton, and no other node does. */
export function leaderHosts(nodes: Views): string[] {
  const hosts = nodes.filter(({ hosting }) => hosting !== undefined);
  const [host] = hosts;
  if (hosts.length === 1 && host?.address !== undefined && host.address === host.leader) return [];
  if (hosts.length === 0) return ["no node hosts the singleton"];
  return hosts.map((node) => `${node.name} hosts the singleton and sees ${leaderName(node, nodes)}`);
}

/** Every node was notified that the actor of the lost node terminated. */
export function allNotified(nodes: Views, gone: NodeView): string[] {
  return nodes
    .filter(({ fired }) => !fired.has(gone.address ?? ""))
    .map(({ name }) => `${name} was not notified that the greeter of ${gone.name} terminated`);
}

/** When the last node was notified, in milliseconds since the demo began. */
export function lastNotified(nodes: Views, gone: NodeView): number {
  return Math.max(...nodes.map(({ fired }) => fired.get(gone.address ?? "") ?? 0));
}

/** Every node sees exactly this many members. */
export function clusterOf(nodes: Views, members: number): string[] {
  return nodes
    .filter((node) => node.members.size !== members)
    .map((node) => `${node.name} sees ${count(node.members.size, "member")}, not ${members}`);
}

/** Every node has seen at least one of these states of a member. */
export function sawAny(nodes: Views, member: NodeView, sights: readonly Sight[]): string[] {
  return nodes
    .filter((node) => !sightings(node, member).some(({ what }) => sights.includes(what)))
    .map((node) => `${node.name} does not see ${member.name} ${sights[0]}`);
}

/** When the last node saw a member in this state, in milliseconds since the demo began. */
export function lastSeen(nodes: Views, member: NodeView, sight: Sight): number | undefined {
  const times = nodes.flatMap((node) => sightings(node, member).find(({ what }) => what === sight)?.at ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}

/** At least one node saw the lost node in all these states, in this order, and no node lists it as a member now. */
export function sawRemoval(nodes: Views, gone: NodeView, sights: readonly Sight[]): string[] {
  const address = gone.address ?? "";
  const still = nodes
    .filter((node) => node.members.has(address))
    .map((node) => `${node.name} still sees ${gone.name} ${node.members.get(address)?.status}`);
  const seen = nodes.map((node) => sightings(node, gone).filter(({ what }) => sights.includes(what)));
  if (still.length > 0 || seen.some((each) => each.map(({ what }) => what).join() === sights.join())) return still;
  return [`no node saw ${gone.name} ${sights.join(", then ")}`];
}

/** No node's discovery lists the node that left. */
export function noneLists(nodes: Views, gone: NodeView): string[] {
  const stillListed = nodes.filter(({ found }) => gone.address !== undefined && found.has(gone.address));
  return stillListed.map(({ name }) => `the discovery of ${name} still lists ${gone.name}`);
}

/** The nodes left and their processes exited with code 0. */
export function allEnded(nodes: Views): string[] {
  return nodes.flatMap(({ name, ended, exit }) => {
    if (ended !== "left") return [`${name} has not left`];
    return exit?.code === 0 ? [] : [`${name} has left, but its process has not exited with code 0`];
  });
}

/** SIGKILL ended the process of a killed node. */
export function isGone({ name, pid, exit }: NodeView): string[] {
  if (exit === undefined) return [`process ${pid} of ${name} is still running`];
  return exit.signal === "SIGKILL" ? [] : [`process ${pid} of ${name} exited before it was killed`];
}

function sightings(node: NodeView, member: NodeView): readonly Sighting[] {
  return node.history.get(member.address ?? "") ?? [];
}

/** A sentence for each pair of nodes in which one lacks the address of the other. */
function unreached(nodes: Views, addresses: "found" | "called", verb: string): string[] {
  return nodes.flatMap((node) =>
    nodes
      .filter((other) => other !== node && (other.address === undefined || !node[addresses].has(other.address)))
      .map(({ name }) => `${node.name} ${verb} ${name}`),
  );
}

function leaderName({ leader }: NodeView, nodes: Views): string {
  if (leader === undefined) return "no leader";
  return `${nodes.find(({ address }) => address === leader)?.name ?? leader} as the leader`;
}
