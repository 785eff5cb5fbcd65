/**
 * One owner for each key: actors that exist once in the cluster for each document, room, cart or session.
 *
 * @packageDocumentation
 */
export type {
  EntityFailure,
  EntityInspection,
  EntityOperations,
  InspectedAlarm,
  RepairOptions,
  SendOperations,
} from "@rollcall/cluster/internal";
export { type Entities, type EntityClass, entities, type FurtherArguments } from "./entities.js";
export type { EntityHooks, EntityRefs, EntitySpec, EntityType, EntityTypeOptions } from "./entity-options.js";
export { type EntityNode, type Placement, rendezvous } from "./shards/placement.js";
export type { WorkerHooks, WorkerSpec, WorkerType } from "./worker-options.js";
export { FINISHED } from "./workers/finished.js";
export { type WorkerClass, type Workers, workers } from "./workers.js";
