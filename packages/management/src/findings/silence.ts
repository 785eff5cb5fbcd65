import type { ClusterExplanation } from "@rollcall/cluster";

/** A member that runs refutes a suspicion well within this time. */
const SILENT_MS = 2_000;

/** Ids of the members that a node has suspected for seconds. With a backend, they can be removed before they are unreachable. */
export function silentIdsOf(explanation: ClusterExplanation | undefined): string[] {
  return (explanation?.failureDetector.doubts ?? [])
    .filter(({ reachability, sinceMs }) => reachability === "suspect" && sinceMs >= SILENT_MS)
    .map(({ id }) => id);
}
