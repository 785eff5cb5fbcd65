import type { DiscoveryError, Random } from "@rollcall/core";
import { abortable, askServers, shuffled } from "@rollcall/core/adapter";
import { describeAuth } from "../bus/auth.js";
import { authenticatorOf } from "../bus/authenticator.js";
import { connectError, isForAnother } from "../bus/failures.js";
import { isWebSocket, type OpenedClient, openClient } from "../bus/open-client.js";
import { type NatsTls, readTls, tlsFor } from "../bus/tls.js";
import type { CheckedOptions } from "./options.js";

/** A connection that does not reconnect, so that its users learn of the loss. */
export interface Dialed extends OpenedClient {
  readonly server: string;
  /** Notes the servers that the cluster has announced on this connection. */
  learn(): void;
}

export interface DialRequest {
  /** Of the discovery, for errors. */
  readonly name: string;
  /** What the server's monitoring shows. */
  readonly clientName: string;
  readonly signal: AbortSignal;
  /** The server to connect to. Default: the first that accepts the connection. */
  readonly only: string | undefined;
  /** The errors of servers that are not asked again. Further errors are added. */
  readonly failed: Map<string, DiscoveryError>;
}

export type Dial = (request: DialRequest) => Promise<Dialed>;

/** Connects to the configured servers, or else to those that their cluster has announced. */
export function dialer(random: Random, { auth, servers, timeoutMs, tls }: CheckedOptions): Dial {
  /** Servers that the cluster announced, as a fallback for the configured ones; and the server that announced them. */
  let learned: readonly string[] = [];
  let named: string | undefined;
  const credentials = describeAuth(auth);

  return async ({ clientName, failed, name, only, signal }) => {
    const authenticator = auth && (await abortable(authenticatorOf(auth, name), signal));
    const secure = tls && (await readTls(tls, name));
    const options = { name: clientName, reconnect: false, timeout: timeoutMs, ...(authenticator && { authenticator }) };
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
        return { client, close, learn, server };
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
