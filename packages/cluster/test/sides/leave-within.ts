import type { ClusterSystem } from "@rollcall/cluster";

/** Leaves with a deadline, as `gracefulShutdown` does. */
export function leaveWithin(system: ClusterSystem, withinMs: number): Promise<void> {
  return (system as unknown as { stopping: { leave(withinMs: number): Promise<void> } }).stopping.leave(withinMs);
}

/** Tells a node that its process has got the signal to end, as `gracefulShutdown` does. */
export function signal(system: ClusterSystem): void {
  (system as unknown as { stopping: { beginDraining(): unknown } }).stopping.beginDraining();
}
