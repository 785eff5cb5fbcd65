import { DiscoveryError, type Random } from "@rollcall/core";
import { abortable, askServers, shuffled } from "@rollcall/core/adapter";
import { describeAuth } from "../bus/auth.js";
import { authenticatorOf } from "../bus/authenticator.js";
import type { OpenBus } from "../bus/bus.js";
import { ClientBus } from "../bus/client-bus.js";
import { connectError, isForAnother } from "../bus/failures.js";
import { isWebSocket, openClient } from "../bus/open-client.js";
import { type NatsTls, readTls, tlsFor } from "../bus/tls.js";
import type { CheckedOptions } from "./options.js";

/**
 * Opens buses with the given options. Each has a new connection that does not reconnect, so that its user learns of the
 * loss; or all share the connection in the option `client`.
 *
 * @param all wildcard subject of the discovery
 */
export function busOpener(name: string, all: string, random: Random, options: CheckedOptions): OpenBus {
  const { servers, auth, tls, client: given, timeoutMs } = options;
  /** Servers that the cluster announced, as a fallback for the configured ones; and the server that announced them. */
  let learned: readonly string[] = [];
  let named: string | undefined;

  if (given) {
    return async (signal, events) => {
      signal.throwIfAborted();
      if (given.isClosed()) throw closed(name);
      const context = { name, server: given.getServer(), credentials: "the connection of the option client" };
      return new ClientBus({ client: given, own: false, context, all }, events);
    };
  }
  const credentials = describeAuth(auth);
  return async (signal, events, only, failed = new Map()) => {
    const authenticator = auth && (await abortable(authenticatorOf(auth, name), signal));
    const secure = tls && (await readTls(tls, name));
    const options = {
      name: `rollcall ${name}`,
      reconnect: false,
      timeout: timeoutMs,
      ...(authenticator && { authenticator }),
    };
    const connect = (server: string, tls: NatsTls | undefined) => {
      const told = servers.includes(server) ? undefined : named;
      return openClient({ ...options, servers: server, ...(tls && { tls: tlsFor(server, tls, told) }) }, signal);
    };
    const others = learned.filter((server) => !servers.includes(server));
    const open = async (server: string) => {
      if (failed.has(server)) throw failed.get(server);
      try {
        const { client, close } = await connect(server, secure).catch((error) => {
          // Without the option tls the client uses TLS if the server offers it, but does not check it by the right
          // name.
          if (secure === undefined && !isWebSocket(server) && isForAnother(error)) return connect(server, {});
          throw error;
        });
        if (servers.includes(server)) named = server;
        const learn = () => {
          const [scheme = ""] = /^wss?:\/\//.exec(server) ?? [];
          // Leave out the configured server, which the client lists without the path of its URL.
          const known = client.getServers().filter(({ gossiped }) => gossiped || !servers.includes(server));
          learned = known.map(({ listen }) => scheme + listen);
        };
        learn();
        const lost = (error: DiscoveryError) => {
          learn();
          events.lost(error);
        };
        const context = { name, server, credentials };
        return new ClientBus({ client, own: true, close, context, all }, { ...events, lost });
      } catch (error) {
        const problem = connectError(error, { name, server, credentials });
        failed.set(server, problem);
        throw problem;
      }
    };
    // One at a time, because a client without reconnection gives up after the first server that rejects it.
    return askServers(name, only ? [only] : [...shuffled(servers, random), ...shuffled(others, random)], open, signal);
  };
}

function closed(adapter: string): DiscoveryError {
  const message = `${adapter}: the connection in the option client is closed; create a discovery with an open one.`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter, retryable: false });
}
