/**
 * Rollcall discovery with core NATS: announced nodes send heartbeats and a goodbye, and answer queries. The server
 * stores nothing and needs no JetStream. It works with any server from 2.2 on.
 *
 * @packageDocumentation
 */
export type { NatsAuth, Secret } from "./bus/auth.js";
export type { NatsClient, NatsMessage, NatsStatus } from "./bus/bus.js";
export type { NatsTls } from "./bus/tls.js";
export { natsAdapter } from "./description.js";
export { natsDiscovery } from "./discovery.js";
export type { NatsDiscoveryOptions } from "./setup/options.js";
