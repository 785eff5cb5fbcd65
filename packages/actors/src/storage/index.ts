/** Tier 2: the stored state of actors. This file lists all that the higher tiers, such as sharding, use of it. */

export type { ShardStorage } from "./alarms/alarmed-type.js";
export { type PackedAlarms, ShardAlarms } from "./alarms/shard-alarms.js";
export { BACKGROUND_ALARM } from "./gate/sections.js";
export {
  alarmOf,
  formatState,
  NewerFormatError,
  parseState,
  type SetAlarm,
  shownAlarm,
  taskOfAlarm,
} from "./gate/stored-state.js";
export { inspectSections } from "./inspect-sections.js";
export { StoredInstance } from "./instance/stored-instance.js";
export { beginRun, forgetRuns, interruptedRuns } from "./instance/stored-runs.js";
export { JobLock, type JobLockContext } from "./job-lock.js";
export { NodeStorage, needsRelief } from "./node-storage.js";
export { BucketCache } from "./once/bucket-cache.js";
export { repairSend } from "./send-repairs.js";
export { warnOfStoredHosts } from "./session/identity/store-agreement.js";
export type { InheritedLock } from "./session/shard-locks.js";
export type { Illness, StorageHost, Vitals } from "./session/vitals.js";
export { collectionOf, TypeStorage } from "./type-storage.js";
