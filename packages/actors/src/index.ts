/**
 * Distributed actors: objects with a mailbox that every node of a cluster can call.
 *
 * @packageDocumentation
 */

// Makes nodes of this process wait for the registrations of the other members while they join. See
// ActorHost.caughtUp.
Object.defineProperty(globalThis, Symbol.for("@rollcall/cluster.usesActors"), { value: true, configurable: true });

export {
  ACTOR_ERROR_CODES,
  ActorError,
  type ActorErrorCode,
  type ActorErrorDetails,
  hasCommitted,
  isActorError,
  isSafeToRepeat,
  type RemoteFailure,
} from "./actor-error.js";
export type { DeadLetter } from "./calls/dead-letters.js";
export type { ActorClass, ActorSpec, ArgumentsOf, Sound, SpawnOptions } from "./definition/actor-class.js";
export type { ActorRuntimeContext, FenceFloor, FenceSource } from "./definition/actor-runtime-context.js";
export type { ActorSettings, ReceptionistSettings, SingletonSettings } from "./definition/actor-settings.js";
export type {
  ActorStorage,
  AlarmAttempt,
  AlarmsExplanation,
  HostStorageOptions,
  KeyNearLimit,
  PendingSends,
  SectionsInspection,
  StorageExplanation,
  StorageOptions,
  StoreExplanation,
  StuckSend,
  TypedStorage,
} from "./definition/actor-storage.js";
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
} from "./definition/distributed-actor.js";
export { DistributedActor } from "./definition/distributed-actor.js";
export type { SchemaIssue, SchemaResult, StandardSchema } from "./definition/distributed-methods.js";
export { type DistributedOptions, distributed } from "./definition/distributed-methods.js";
export {
  type DurableStorage,
  type FailedSend,
  type ListsAndSends,
  replaceEntry,
  type Sender,
  type StoredList,
} from "./definition/durable-storage.js";
export {
  ActorId,
  type AnyActorRef,
  actorId,
  type CallOptions,
  isActorRef,
  withOptions,
} from "./definition/reference.js";
export { errorType, type WireType, wireType } from "./definition/wire-types.js";
export type { ActorCall } from "./interception/call-channels.js";
export { type CallInterceptor, carry } from "./interception/interceptors.js";
export type { CallObserver, ObservedMethod } from "./lifecycle/actor-group.js";
export type { MessageHandler } from "./lifecycle/actor-services.js";
export type { OwnershipPhase as SingletonPhase } from "./ownership/machine-context.js";
export type { OwnershipLimits } from "./ownership/slot-type.js";
export type { PoolOptions } from "./pools/pool-options.js";
export type {
  Receptionist,
  ReceptionistExplanation,
  ReceptionKey,
  RegistrationHandle,
} from "./receptionist/reception-key.js";
export type { ActorsExplanation } from "./runtime/actor-runtime.js";
export { ActorRuntime } from "./runtime/actor-runtime.js";
export {
  type ActorSystem,
  actorsOf,
  deadLetters,
  receptionKey,
  stopActor,
  watchTermination,
} from "./runtime/actors-of.js";
export {
  type AllocationSituation,
  onLeader,
  onOldest,
  type SingletonAllocation,
} from "./singletons/allocation.js";
export type {
  SingletonExplanation,
  SingletonHooks,
  SingletonHostExplanation,
  SingletonOptions,
  SingletonSpec,
  Singletons,
} from "./singletons/singleton-api.js";
