import type { ClusterExplanation } from "@rollcall/cluster";
import type { ExtensionExplanations, ScheduleExplanation, TopicsExplanation } from "@rollcall/cluster/internal";

/** What one node reports on the extensions that it uses. */
export function extensionsOf(explanation: ClusterExplanation | undefined): Partial<ExtensionExplanations> {
  return explanation?.actors?.extensions ?? {};
}

export function jobsOf(explanation: ClusterExplanation | undefined): readonly ScheduleExplanation[] {
  const jobs = extensionsOf(explanation).schedule;
  return Array.isArray(jobs) ? jobs : [];
}

/** Empty if the node uses no topics. */
export function topicsOf(explanation: ClusterExplanation | undefined): Partial<TopicsExplanation> {
  return extensionsOf(explanation).topics ?? {};
}
