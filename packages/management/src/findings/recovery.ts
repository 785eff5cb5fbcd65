import type { NodeReport } from "../reports.js";

/** A node notices an outage with its next read, so other requests can fail a little earlier. In milliseconds. */
const NOTICED_MS = 2_000;

/** When the present or last outage of the backend began and ended, by the node's clock. A present one ends at `Infinity`. */
export function outageOf({ at = 0, explanation }: NodeReport): { beganAt: number; endedAt: number } | undefined {
  const { failingForMs, lastOutage } = explanation?.backend ?? {};
  if (failingForMs !== undefined) return { beganAt: at - failingForMs - NOTICED_MS, endedAt: Infinity };
  return lastOutage && { beganAt: at - lastOutage.beganAgoMs - NOTICED_MS, endedAt: at - lastOutage.endedAgoMs };
}

/** Whether something that happened this long ago fell into an outage of the backend that is over for this node. */
export function wasInOutage({ explanation }: NodeReport, agoMs: number): boolean {
  const outage = explanation?.backend?.lastOutage;
  return outage !== undefined && agoMs > outage.endedAgoMs && agoMs < outage.beganAgoMs + NOTICED_MS;
}
