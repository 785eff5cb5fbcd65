/** What the programs of both kinds of node do as children of the demo. */
import { type DiscoveryPlan, removeFolder } from "../discovery/discovery-plan.js";
import { machineClock } from "./messages.js";

/** How long a node may take to leave after the demo's process has ended, which can no longer kill it. */
const ORPHAN_LIMIT_MS = 5_000;

export interface SupervisedNode {
  /** Resolves when the node has left the cluster. */
  run(): Promise<void>;
  leave(): void;
  failed(message: string): void;
}

/** Runs the node, and lets it leave if the demo's process ends first. */
export async function runSupervised(plan: DiscoveryPlan, { run, leave, failed }: SupervisedNode): Promise<void> {
  const orphaned = () => {
    leave();
    setTimeout(() => {
      removeFolder(plan);
      process.exit(1);
    }, ORPHAN_LIMIT_MS).unref();
  };
  process.once("disconnect", orphaned);
  try {
    await run();
  } catch (error) {
    process.exitCode = 1;
    failed(error instanceof Error ? error.message : String(error));
  }
  process.off("disconnect", orphaned);
  // From here on, only a handle that was left open would keep the process alive.
  if (process.connected) process.disconnect?.();
  else removeFolder(plan);
}

/** Sends a report with its time to the demo. Errors are ignored, because the demo may have ended. */
export function sendReport(body: object): void {
  if (process.connected) process.send?.({ ...body, at: machineClock.now() }, () => {});
}
