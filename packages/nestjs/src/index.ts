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
export { enableGracefulShutdown } from "./enable-graceful-shutdown.js";
export { type RollcallHealth, RollcallHealthIndicator } from "./health-indicator.js";
export { httpExceptionType } from "./http-exceptions.js";
export type { HostOption } from "./injected-actor.js";
export { closeFailedStart, type NestShutdownOptions } from "./lifecycle.js";
export type { RollcallOptions } from "./node-settings.js";
export { type RollcallAsyncOptions, RollcallModule } from "./rollcall-module.js";
export { RollcallShutdown } from "./shutdown/rollcall-shutdown.js";
