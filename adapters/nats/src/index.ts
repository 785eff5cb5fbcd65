/**
 * Rollcall discovery with core NATS: announced nodes send heartbeats and a goodbye, and answer queries. The server
 * stores nothing and needs no JetStream. It works with any server from 2.2 on.
 *
 * @packageDocumentation
 */
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { createDiscovery } from "./discovery.js";
import type { NatsDiscoveryOptions } from "./setup/options.js";

export type { NatsAuth, Secret } from "./bus/auth.js";
export type { NatsClient, NatsMessage, NatsStatus } from "./bus/bus.js";
export type { NatsTls } from "./bus/tls.js";
export { natsAdapter } from "./description.js";
export type { NatsDiscoveryOptions } from "./setup/options.js";

/**
 * Finds and announces instances of a service among the clients of the same NATS servers.
 *
 * Each subscription, lookup and announcement has its own connection, unless `client` is given. A subscription fails
 * with `UNAVAILABLE` or `TIMED_OUT` if its connection is lost or the server stops answering, with `UNAUTHENTICATED`
 * or `FORBIDDEN` if the server rejects it, and with `MISCONFIGURED` if TLS is not possible. An announcement
 * reconnects by itself, and reports the reason.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function natsDiscovery(options: NatsDiscoveryOptions): DefinedDiscovery & Announcer {
  return createDiscovery(options);
}
