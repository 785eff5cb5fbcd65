/**
 * Service discovery for `@grpc/grpc-js` with any Rollcall discovery. It needs no cluster.
 *
 * @packageDocumentation
 */
export {
  type AnnouncedServer,
  type AnnounceServerOptions,
  announceServer,
  type GrpcServer,
} from "./announce-server.js";
export type { GrpcModule } from "./grpc-module.js";
export { type ResolverOptions, registerResolver } from "./register-resolver.js";
