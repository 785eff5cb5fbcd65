import type { NodeReport } from "../reports.js";

/** A node notices an outage with its next read, so other requests can fail a little earlier. In milliseconds. */
const NOTICED_MS = 2_000;

/** Whether something that happened this long ago fell into an outage of the backend that is over for this node. */
export function wasInOutage({ explanation }: NodeReport, agoMs: number): boolean {
  const outage = explanation?.backend?.lastOutage;
  return outage !== undefined && agoMs > outage.endedAgoMs && agoMs < outage.beganAgoMs + NOTICED_MS;
}
