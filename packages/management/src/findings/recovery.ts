import type { ClusterReport } from "./cluster-report.js";

/**
 * The time since the backend has responded to all members again after an outage, in milliseconds. Undefined if it fails for
 * a member, or no member has seen an outage.
 */
export function recoveredAgoMs({ reports }: ClusterReport): number | undefined {
  const backends = reports.flatMap(({ explanation }) => explanation?.backend ?? []);
  const times = backends.flatMap(({ recoveredAgoMs }) => recoveredAgoMs ?? []);
  const isFailing = backends.some(({ failingForMs }) => failingForMs !== undefined);
  return isFailing || times.length === 0 ? undefined : Math.min(...times);
}
