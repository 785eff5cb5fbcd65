import type { Termination } from "../node/node-ending.js";
import type { Stopping } from "../node/stopping.js";
import type { ClusterSystem } from "./cluster-system.js";

/** `system.terminated` for a package that only cleans up. A downed node still reports that the program does not handle its end. */
export function endOf(system: ClusterSystem): Promise<Termination> {
  // A test double has only the public members.
  return system.stopping?.terminated ?? system.terminated;
}

/** What other packages need of a system that stops. The declaration of `ClusterSystem` leaves it out. */
export function stoppingOf(system: ClusterSystem): Stopping {
  return system.stopping;
}
