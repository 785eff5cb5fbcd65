import { type EventEmitter, once, setMaxListeners } from "node:events";

/**
 * A client of the package `redis` (node-redis, from 4 on) or `ioredis` (from 5 on): for one server, Sentinel or
 * Cluster.
 */
export interface RedisClient {
  on(...values: never[]): unknown;
  publish(...values: never[]): unknown;
  subscribe(...values: never[]): unknown;
}

/** The used commands. Both libraries take their arguments in the same order. */
export type Command = "DEL" | "MGET" | "PEXPIRE" | "PSETEX" | "PUBLISH" | "SADD" | "SMEMBERS" | "SREM";

export type Argument = string | number | readonly string[];

/** Calls a method, if the client has it. */
export async function call(client: RedisClient, name: string, ...values: unknown[]): Promise<unknown> {
  return Reflect.get(client, name)?.call(client, ...values);
}

export function send(client: RedisClient, command: Command, ...values: Argument[]): Promise<unknown> {
  // node-redis has its methods in both spellings, ioredis only in lower case.
  return call(client, command in client ? command : command.toLowerCase(), ...values);
}

/** A client that belongs to the adapter. */
export interface OwnClient {
  /** The errors of single Sentinels in the present scan, by address. */
  sentinelErrors?: ReadonlyMap<string, string> | undefined;
  readonly client: RedisClient;
  /** Replaces `connect` of the client. */
  readonly connect?: () => Promise<unknown>;
  /** Destroys sockets that are still connecting, which node-redis does not reach when it is closed. */
  readonly sockets?: AbortController;
  /** Set if it was closed during an attempt that cannot be aborted. Resolves when that has ended. */
  lingering?: Promise<unknown>;
}

/** Creates another client for the same servers, which is not connected yet. */
export async function duplicate(original: RedisClient): Promise<OwnClient> {
  const copy = (...overrides: unknown[]) => call(original, "duplicate", ...overrides) as Promise<RedisClient>;
  const { options, _options: cluster, isCluster } = Object(original);
  if ("status" in original) {
    // The subscription waits in the queue for the connection. By default, closing waits 2 s for the server.
    const queue = { enableOfflineQueue: true };
    const closing = { disconnectTimeout: 0 };
    const redisOptions = { ...options?.redisOptions, ...closing };
    if (isCluster) return { client: await copy([], { ...queue, redisOptions }) };
    // ioredis does not handle the failure of its own resubscription, which would end the process.
    return { client: await copy({ ...queue, ...closing, autoResubscribe: false }) };
  }
  const sockets = new AbortController();
  setMaxListeners(0, sockets.signal);
  const abortable = (given?: { socket?: object }) => ({ socket: { ...given?.socket, signal: sockets.signal } });
  if (cluster?.rootNodes) {
    return { sockets, client: await copy({ defaults: { ...cluster.defaults, ...abortable(cluster.defaults) } }) };
  }
  // Clients for Sentinel, and for a Cluster in version 4, do not show their options.
  return "isPubSubActive" in original ? { sockets, client: await copy(abortable(options)) } : { client: await copy() };
}

/** Waits for the first connection of an ioredis client that would reject commands until then. */
export async function firstConnection(client: RedisClient, signal: AbortSignal): Promise<void> {
  const { status, options } = Object(client);
  if (options?.enableOfflineQueue !== false || !["wait", "connecting", "connect"].includes(status)) return;
  // With `lazyConnect`, the first command would connect it, too.
  if (status === "wait") call(client, "connect").catch(() => {});
  await once(client as unknown as EventEmitter, "ready", { signal });
}

/** Calls `listener` for each event with this name. */
export function on(client: RedisClient, event: string, listener: (...values: unknown[]) => void): void {
  void call(client, "on", event, listener);
}

/** Closes the connection at once. Harmless if there is none. */
export async function disconnect({ client, sockets }: OwnClient): Promise<void> {
  // Older versions of node-redis, and ioredis, have no `destroy`.
  const closed = call(client, "destroy" in client ? "destroy" : "disconnect").catch(() => {});
  sockets?.abort();
  await closed;
}

/** The servers in the options of a client of ioredis or node-redis, also of one for a Cluster or Sentinel. */
export function hostsOf(client: unknown): (string | undefined)[] {
  const { options, _options: cluster, startupNodes } = Object(client);
  const servers = startupNodes ?? cluster?.rootNodes ?? options?.sentinels ?? [options];
  return [servers].flat().map((each) => each?.url ?? each?.socket?.host ?? each?.host ?? each);
}
