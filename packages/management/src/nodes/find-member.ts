import { type ClusterSystem, type Member, Node } from "@rollcall/cluster";
import { canonicalHost } from "@rollcall/core/internal";
import { ManagementError } from "../management-error.js";

const WANTED = "use host:port, or system@host:port#id as in GET /members";

/**
 * Finds the member that a client names.
 *
 * @param named `host:port`, or `system@host:port#id` for one incarnation
 * @returns undefined if it is no member
 * @throws ManagementError `INVALID_REQUEST`
 */
export function findMember({ cluster }: ClusterSystem, named: unknown): Member | undefined {
  if (typeof named !== "string" || named === "")
    throw new ManagementError("INVALID_REQUEST", `The node is missing: ${WANTED}.`);
  const [address = "", id] = named.split("#");
  let node: Node;
  try {
    node = Node.parse(address, cluster.self.system);
  } catch {
    throw new ManagementError("INVALID_REQUEST", `${shown(named)} is not the address of a node: ${WANTED}.`);
  }
  if (node.system !== cluster.self.system) return undefined;
  if (id === undefined) return cluster.membership.at(node);
  const member = cluster.membership.get(id);
  const isThere = member?.node.port === node.port && canonicalHost(member.node.host) === canonicalHost(node.host);
  return isThere ? member : undefined;
}

/** @throws ManagementError `UNKNOWN_NODE`, or as {@link findMember} */
export function requireMember(system: ClusterSystem, named: unknown): Member {
  const member = findMember(system, named);
  if (member !== undefined) return member;
  const message = `${shown(String(named))} is not a member of this cluster. GET /members lists them.`;
  throw new ManagementError("UNKNOWN_NODE", message);
}

function shown(text: string): string {
  return JSON.stringify(text.length > 100 ? `${text.slice(0, 100)}…` : text);
}
