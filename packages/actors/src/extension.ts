/**
 * For packages that build on actors, such as `@rollcall/entities`: messages between the nodes of an extension, changes
 * of the cluster, leaving, and actors that exist once in the cluster and move.
 *
 * @packageDocumentation
 */

export { hashText, Queue } from "@rollcall/membership";
export { ActorError, Refusal } from "./actor-error.js";
export type { ActorClass, ArgumentsOf, Sound, SpawnOptions } from "./definition/actor-class.js";
export { type ActorRef, type AnyActor, DistributedActor } from "./definition/distributed-actor.js";
export type { StandardSchema } from "./definition/distributed-methods.js";
export { type MethodTable, methodTable } from "./definition/distributed-methods.js";
export { ActorId, type AnyActorRef, type RefShape, type Target } from "./definition/reference.js";
export type { ActorServices, ExtensionPort, VirtualActors } from "./extensions/actor-services.js";
export {
  type HandoverState,
  HandoverStates,
  type HandoverStatesContext,
  type Recipients,
} from "./extensions/handover/handover-states.js";
export { MovingCalls, type MovingPlace, MovingTarget } from "./extensions/moving-calls.js";
export { viewOf } from "./extensions/singleton/singleton-claim.js";
export {
  SingletonMachine as OwnershipMachine,
  type SingletonMachineContext as OwnershipMachineContext,
  type SingletonPhase as OwnershipPhase,
} from "./extensions/singleton/singleton-machine.js";
export type {
  ClaimMessage,
  GrantMessage,
  SingletonMessage as OwnershipMessage,
} from "./extensions/singleton/singleton-message.js";
export type { Delivery } from "./lifecycle/actor-cell.js";
export { type ActorSystem, actorsOf } from "./runtime/actors-of.js";
export { Unreadable } from "./wire/incoming.js";
export type { BatchReader, BatchWriter } from "./wire/value-batch.js";
export { integer, list, text } from "./wire/wire-types.js";
