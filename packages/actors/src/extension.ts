/**
 * For packages that build on actors, such as `@rollcall/entities`: messages between the nodes of an extension, changes
 * of the cluster, leaving, and actors that exist once in the cluster and move.
 *
 * @packageDocumentation
 */

export { hashText, lacks, type ProtocolFeature, Queue, supports } from "@rollcall/membership";
export { ActorError, Refusal } from "./actor-error.js";
export type { Delivery } from "./calls/delivery.js";
export type { ActorClass, ArgumentsOf, Sound, SpawnOptions } from "./definition/actor-class.js";
export type { StorageOptions } from "./definition/actor-storage.js";
export { type ActorRef, type AnyActor, DistributedActor } from "./definition/distributed-actor.js";
export type { StandardSchema } from "./definition/distributed-methods.js";
export { type MethodTable, methodTable } from "./definition/distributed-methods.js";
export { ActorId, type AnyActorRef, type RefShape, type Target } from "./definition/reference.js";
export { integer, list, text } from "./definition/wire-types.js";
export type { EarlierProtocol } from "./earlier-nodes/raw-messages.js";
export type {
  ExtensionContext,
  ExtensionDefinition,
  ExtensionListeners,
  ExtensionMember,
  ExtensionPeer,
  RequestOptions,
} from "./extensions/extension-context.js";
export { type OutputScope, outputScope } from "./interception/output-scope.js";
export type { ActorServices, ExtensionPort, VirtualActors } from "./lifecycle/actor-services.js";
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
export type { Resident } from "./ownership/resident.js";
export type { Slot } from "./ownership/slot.js";
export type { SlotGroup } from "./ownership/slot-group.js";
export { countStates } from "./ownership/slot-states.js";
export {
  LIMIT_RULES,
  OWNERSHIP_LIMITS,
  type OwnershipLimits,
  type OwnershipProtocol,
  type SlotType,
  STORAGE_RULES,
} from "./ownership/slot-type.js";
export { type ActorSystem, actorsOf } from "./runtime/actors-of.js";
export { defineExtension } from "./runtime/define-extension.js";
export type { LoneTenant } from "./tenure/lone-tenant.js";
export { sizeOf } from "./values/check-size.js";
export type { BatchReader, BatchWriter } from "./values/value-batch.js";
export { Unreadable } from "./values/value-codec.js";
export { HAS_ROOM } from "./wire/backlog.js";
