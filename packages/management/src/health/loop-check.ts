import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf, needsRelief } from "@rollcall/cluster/internal";
import type { CheckReport } from "../reports.js";

/**
 * A failed check while this node has left its keys to other hosts, and its event loop is still blocked much of the time.
 * Between two blocks the node would pass a probe, and get requests that it cannot finish.
 */
export function loopCheck(system: ClusterSystem): Record<string, CheckReport> {
  const message = "the event loop is blocked much of the time, and other nodes have taken over";
  return needsRelief(actorsOf(system)) ? { "rollcall:event-loop": { ready: false, message } } : {};
}
