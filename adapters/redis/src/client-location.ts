import { formatEndpoint } from "@rollcall/core";
import { shownUrl } from "@rollcall/core/adapter";
import type { RedisClient } from "./client.js";

/** Where the keys of a client are, for messages. */
export interface Location {
  readonly servers: string;
  /** Undefined if the client does not show it. */
  readonly database: number | undefined;
  readonly keyPrefix: string;
}

/** Reads the options of a client of ioredis or node-redis, also of one for a Cluster or Sentinel. */
export function locationOf(client: RedisClient): Location {
  const { options, _options: cluster, startupNodes, keyPrefix } = Object(client);
  const seeds: unknown[] | undefined =
    startupNodes ?? cluster?.rootNodes ?? options?.sentinels ?? (options && [options]);
  const addresses = seeds?.map(addressOf).join(", ") ?? "the servers of the option client";
  return {
    servers: options?.sentinels ? `the primary ${options.name} of the Sentinels ${addresses}` : addresses,
    database: options && (options.db ?? options.database ?? 0),
    keyPrefix: String(options?.keyPrefix ?? cluster?.keyPrefix ?? keyPrefix ?? ""),
  };
}

/** ioredis also takes a seed of a Cluster as a string or as a port. */
function addressOf(server: unknown): string {
  if (typeof server === "number") return `localhost:${server}`;
  const { url = server, socket = server } = Object(server);
  if (typeof url === "string") return shownUrl(url);
  const { host = "localhost", path, port = 6379 } = Object(socket);
  return path ?? formatEndpoint({ host, port });
}
