/**
 * Most programs begin with a wait for the cluster, and do not catch its error. If the process is told to exit during that
 * wait, the error ends the code that waits, but not the shutdown.
 */
import { isEndedWait } from "../control/pending-wait.js";

/** Set once the process has been told to exit. */
let onSurvived: ((error: Error) => void) | undefined;

export function surviveEndedWaits(report: (error: Error) => void): void {
  if (onSurvived === undefined) process.on("uncaughtExceptionMonitor", survive);
  onSurvived = report;
}

/** Whether the process goes on after this uncaught error. */
export function isSurvivedWait(error: unknown): boolean {
  return onSurvived !== undefined && isEndedWait(error);
}

/** Node.js calls the monitors before it looks for a handler. A lasting handler would hide all other errors, too. */
function survive(error: Error): void {
  if (!isSurvivedWait(error)) return;
  process.once("uncaughtException", () => {});
  onSurvived?.(error);
}
