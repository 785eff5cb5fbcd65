/**
 * If the nodes of a large cluster lack processor time, their acks are late. Each late ack leads to a suspicion, which all
 * members gossip, check and refute, and that makes more acks late. So an overloaded node repeats its messages less often,
 * and gives a member up later.
 *
 * A node with actors still begins to miss a silent member as early as otherwise, because its singletons have to stop in time.
 */
import type { Context } from "./context.js";

const SLOWDOWN = 5;

/** The factor for the pauses between repetitions, and for the waits before a verdict. */
export function slowdown({ isOverloaded }: Context): number {
  return isOverloaded?.() ? SLOWDOWN : 1;
}
