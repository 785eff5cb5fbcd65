/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */

export { Queue } from "@rollcall/core/internal";
export { hashText, lacks, lowHashAfter, type ProtocolFeature, supports } from "@rollcall/membership/internal";
export { type EntityKey, entityOf, titleOf, unescapeKey } from "./actor-title.js";
export type { Delivery } from "./calls/delivery.js";
export { type MethodTable, methodTable } from "./definition/distributed-methods.js";
export type { RefShape, Target } from "./definition/reference.js";
export { STREAM_SUFFIX } from "./definition/reference.js";
export { integer, list, text } from "./definition/wire-types.js";
export { isExpectedError } from "./diagnosis/expected-error.js";
export type { EarlierProtocol } from "./earlier-nodes/raw-messages.js";
export type * from "./extensions/explanations.js";
export { asRunOf, isInRunOf } from "./interception/current-run.js";
export type { ExtensionPort, VirtualActors } from "./lifecycle/actor-services.js";
export { isClient, requireServer } from "./lifecycle/actor-services.js";
export type { DrainingStreams } from "./lifecycle/open-streams.js";
export { Candidacy } from "./ownership/candidacy.js";
export { type ClaimMessage, type GrantMessage, type OwnershipMessage, viewOf } from "./ownership/claim.js";
export {
  type HandoverState,
  HandoverStates,
  type HandoverStatesContext,
  type Recipients,
} from "./ownership/handover-states.js";
export type { OwnershipMachineContext, OwnershipPhase } from "./ownership/machine-context.js";
export { MovingCalls, type MovingPlace, MovingTarget } from "./ownership/moving-calls.js";
export { Ownership } from "./ownership/ownership.js";
export { OwnershipMachine } from "./ownership/ownership-machine.js";
export { Probation, type ProbationChecks } from "./ownership/probation.js";
export { noteUse, type Resident } from "./ownership/resident.js";
export { ResidentTask, type TaskEnd } from "./ownership/resident-task.js";
export type { Slot } from "./ownership/slot.js";
export { claimSingly, type SlotGroup, slotAt } from "./ownership/slot-group.js";
export { countStates } from "./ownership/slot-states.js";
export {
  LIMIT_RULES,
  OWNERSHIP_LIMITS,
  type OwnershipProtocol,
  type SlotType,
  STORAGE_RULES,
  storageOptionsOf,
  storeOf,
} from "./ownership/slot-type.js";
export type { TroubledKey } from "./repairs/actor-troubles.js";
export * from "./repairs/entity-operations.js";
export { afterFailure, afterInterruption } from "./retries/retry-policy.js";
export { WorkLimit } from "./retries/work-limit.js";
export { hostedSingleton } from "./singletons/singletons.js";
export type { JobLock, JobLock as LoneTenant, RecordChange } from "./storage/index.js";
export {
  alarmOf,
  beginRun,
  forgetRuns,
  formatState,
  inspectSections,
  interruptedRuns,
  NodeStorage,
  parseState,
  repairSend,
  type SetAlarm,
  UPKEEP_ALARM,
} from "./storage/index.js";
export { sizeOf } from "./values/check-size.js";
export type { BatchReader, BatchWriter } from "./values/value-batch.js";
export { Unreadable } from "./values/value-codec.js";
export { HAS_ROOM } from "./wire/backlog.js";
