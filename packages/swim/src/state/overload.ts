/**
 * If the nodes of a large cluster lack processor time, their acks are late. Each late ack leads to a suspicion, which all
 * members gossip, check and refute, and that makes more acks late. So an overloaded node repeats its messages less often,
 * and gives a member up later.
 *
 * A node with actors still begins to miss a silent member as early as otherwise, because its singletons have to stop in time.
 */
import type { Context } from "./context.js";

const SLOWDOWN = 5;

/**
 * The factor for the pauses between repetitions, and for the waits before a verdict. Stalls slow protocol time down, too,
 * and the factor adds only the rest. Otherwise a cluster that is nearly always stalled would take minutes to find a failure.
 *
 * In a cluster of more than 16 members, a node is overloaded if its timers were 100 ms late twice within 5 s. It then
 * waits up to five times as long.
 */
export function slowdown({ isOverloaded, time }: Context): number {
  return isOverloaded?.() ? Math.max(1, SLOWDOWN * time.pace) : 1;
}
