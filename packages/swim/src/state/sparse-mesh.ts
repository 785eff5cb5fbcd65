/**
 * A node connects to a member with its first message, and a handshake costs both of them as much as ten messages. In a new,
 * large cluster, nearly every random member needs one. If the nodes share processors, these handshakes delay the acks, and
 * each late ack leads to more messages for random members. So a node with few connections prefers those that it has.
 */
import type { Context } from "./context.js";
import type { Member } from "./member.js";

/** So many missing connections are opened as they are needed. */
const FEW_UNMET = 24;

/** Whether this node has never had a connection with a member. */
export function isUnmet({ isConnected }: Context, member: Member): boolean {
  return member.connected === undefined && isConnected?.(member.id) === false;
}

/**
 * The share of its unmet partners that a node probes. With it, a cluster of any size opens about 12 connections in a
 * round. If it is below 1, the mesh is *sparse*.
 */
export function meetingShare(context: Context): number {
  if (context.isConnected === undefined || context.members.size <= FEW_UNMET) return 1;
  let unmet = 0;
  for (const member of context.members) if (isUnmet(context, member)) unmet++;
  return Math.min(1, FEW_UNMET / unmet);
}

/** Draws members for work that any of them can do. In a sparse mesh, they are connected ones. */
export function drawNearby(context: Context, count: number, worst: number): Member[] {
  const { members } = context;
  if (meetingShare(context) === 1) return members.draw(count, worst);
  const met = members.drawAmong(count, worst, (member) => !isUnmet(context, member));
  return met.length > 0 ? met : members.draw(count, worst);
}
