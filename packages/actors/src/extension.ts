/**
 * For packages that build on actors: messages between the nodes of an extension, changes of the cluster, and leaving.
 *
 * @packageDocumentation
 */

export { ActorError, Refusal } from "./actor-error.js";
export type { ActorClass, ArgumentsOf, Sound, SpawnOptions } from "./definition/actor-class.js";
export type { AlarmAttempt, HostStorageOptions, StorageOptions } from "./definition/actor-storage.js";
export { type ActorRef, type AnyActor, DistributedActor } from "./definition/distributed-actor.js";
export type { StandardSchema } from "./definition/distributed-methods.js";
export type { FailedSend } from "./definition/durable-storage.js";
export { ActorId, type AnyActorRef } from "./definition/reference.js";
export * from "./deprecated.js";
export type {
  ExtensionContext,
  ExtensionDefinition,
  ExtensionListeners,
  ExtensionMember,
  ExtensionPeer,
  RequestOptions,
} from "./extensions/extension-context.js";
export { type OutputScope, outputScope } from "./interception/output-scope.js";
export type { ActorServices } from "./lifecycle/actor-services.js";
export type { OwnershipLimits } from "./ownership/slot-type.js";
export { type ActorSystem, actorsOf } from "./runtime/actors-of.js";
export { defineExtension } from "./runtime/define-extension.js";
