/**
 * What programs import from `@rollcall/cluster/actors`.
 *
 * @packageDocumentation
 */

// Makes nodes of this process wait for the registrations of the other members while they join. See
// ActorHost.caughtUp.
Object.defineProperty(globalThis, Symbol.for("@rollcall/cluster.usesActors"), { value: true, configurable: true });

export type { DeadLetter } from "./kernel/calls/dead-letters.js";
export type {
  ActorClass,
  ActorContract,
  ActorSpec,
  ArgumentsOf,
  Sound,
  SpawnOptions,
} from "./kernel/definition/actor-class.js";
export type { ActorRuntimeContext, FenceFloor, FenceSource } from "./kernel/definition/actor-runtime-context.js";
export type { ActorSettings, ReceptionistSettings, SingletonSettings } from "./kernel/definition/actor-settings.js";
export type {
  ActorStorage,
  AlarmAttempt,
  AlarmsExplanation,
  HeldSends,
  HostStorageOptions,
  KeyNearLimit,
  PendingSends,
  SectionsInspection,
  StorageExplanation,
  StorageOptions,
  StoreExplanation,
  StuckSend,
  TasksExplanation,
  TypedStorage,
} from "./kernel/definition/actor-storage.js";
export type {
  ActorContext,
  ActorRef,
  ActorTermination,
  AnyActor,
  KeyedActorContext,
  MethodsOf,
  TerminationReason,
  TimedActorContext,
  Watch,
} from "./kernel/definition/distributed-actor.js";
export { DistributedActor } from "./kernel/definition/distributed-actor.js";
export type { SchemaIssue, SchemaResult, StandardSchema } from "./kernel/definition/distributed-methods.js";
export { type DistributedOptions, distributed } from "./kernel/definition/distributed-methods.js";
export {
  type DurableStorage,
  type FailedSend,
  type ListsAndSends,
  replaceEntry,
  type Sender,
  type StoredList,
} from "./kernel/definition/durable-storage.js";
export { followList } from "./kernel/definition/follow-list.js";
export {
  ActorId,
  type AnyActorRef,
  actorId,
  type CallOptions,
  isActorRef,
  withOptions,
} from "./kernel/definition/reference.js";
export { hasTask, startTask, stopTask, type TaskRun } from "./kernel/definition/tasks.js";
export { errorType, type WireType, wireType } from "./kernel/definition/wire-types.js";
export {
  ActorError,
  type ActorErrorCode,
  type ActorErrorDetails,
  hasCommitted,
  isActorError,
  isSafeToRepeat,
  type RemoteFailure,
} from "./kernel/errors/actor-error.js";
export type { MessageHandler } from "./kernel/extensions/extension-messages.js";
export type { ActorCall } from "./kernel/interception/call-channels.js";
export { type CallInterceptor, carry } from "./kernel/interception/interceptors.js";
export type { CallObserver, ObservedMethod } from "./kernel/lifecycle/actor-group.js";
export type { PoolOptions } from "./kinds/pools/pool-options.js";
export type {
  Receptionist,
  ReceptionistExplanation,
  ReceptionKey,
  RegistrationHandle,
} from "./kinds/receptionist/reception-key.js";
export {
  type AllocationSituation,
  onLeader,
  onOldest,
  type SingletonAllocation,
} from "./kinds/singletons/allocation.js";
export type {
  SingletonExplanation,
  SingletonHooks,
  SingletonHostExplanation,
  SingletonOptions,
  SingletonSpec,
  Singletons,
} from "./kinds/singletons/singleton-api.js";
export type { ActorsExplanation } from "./runtime/actor-runtime.js";
export {
  type ActorSystem,
  deadLetters,
  receptionKey,
  stopActor,
  watchTermination,
} from "./runtime/actors-of.js";
export type { OwnershipLimits } from "./sharding/definition/type-options.js";
export type { OwnershipPhase as SingletonPhase } from "./sharding/grants/machine-context.js";
