/**
 * Rollcall as a NestJS module. Entities, topics and Socket.IO have entry points of their own.
 *
 * @packageDocumentation
 */
export { ActorErrorFilter } from "./actor-error-filter.js";
export {
  type Actors,
  actorsToken,
  InjectActors,
  InjectSingleton,
  provideActors,
  provideSingleton,
  singletonToken,
} from "./actor-providers.js";
export { type RollcallHealth, RollcallHealthIndicator } from "./health-indicator.js";
export type { HostOption } from "./injected-actor.js";
export { closeFailedStart, enableGracefulShutdown, type NestShutdownOptions } from "./lifecycle.js";
export type { RollcallOptions } from "./node-settings.js";
export { type RollcallAsyncOptions, RollcallModule } from "./rollcall-module.js";
