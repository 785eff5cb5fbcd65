import type { ReadOptions, Requests } from "./collection.js";

/** How to read all confirmed writes, or those that an accepted secondary has. A primary may have been replaced without knowing it. */
export async function latestReads(requests: Requests): Promise<ReadOptions> {
  if (await requests.readsSecondary()) return { level: "majority" };
  // A standalone server refuses this level.
  return { level: (await requests.isStandalone()) ? "local" : "linearizable" };
}

/** Describes the settings under which the server can lose confirmed writes, as far as the user may see them. */
export async function risksOf(requests: Requests): Promise<string[]> {
  // Both need the role clusterMonitor, and the second one a replica set.
  const [status, members] = await Promise.allSettled([
    requests.adminCommand({ serverStatus: 1, metrics: 0, wiredTiger: 0 }),
    requests.adminCommand({ replSetGetConfig: 1 }),
  ]);
  const risks: string[] = [];
  if (status.status === "fulfilled" && status.value.storageEngine?.persistent === false) {
    risks.push("the server keeps its data only in memory, so a restart loses confirmed writes. Use WiredTiger");
  }
  if (members.status === "fulfilled" && members.value.config?.writeConcernMajorityJournalDefault === false) {
    risks.push(
      "the replica set has writeConcernMajorityJournalDefault: false, so a crash of most members can lose confirmed writes. Set it to true with rs.reconfig()",
    );
  }
  return risks;
}
