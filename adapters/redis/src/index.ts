/**
 * Rollcall discovery with Redis 5 or newer, or Valkey: one expiring key for each instance, and a message for each
 * change.
 *
 * @packageDocumentation
 */
import {
  type AdapterDescription,
  type Announcer,
  conflatingChannel,
  type DefinedDiscovery,
  defineDiscovery,
  formatEndpoint,
  type InstanceLike,
  type ServiceInstance,
  systemClock,
  systemRandom,
  unreadable,
} from "@rollcall/core";
import { type Argument, type Command, hostsOf, subscribe } from "./client.js";
import { connectionOf, connectionTo } from "./connection.js";
import { describeAdapter } from "./description.js";
import { toRedisError } from "./failures.js";
import { AUTH_TIMEOUT_MS, checkOptions, type RedisDiscoveryOptions } from "./options.js";

export type { RedisClient } from "./client.js";
export { REDIS_DEFAULTS, type RedisDiscoveryOptions, type RedisTls, type RedisUser } from "./options.js";

/**
 * Finds and announces instances of a service in Redis.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function redisDiscovery(options: RedisDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = checkOptions(options);
  const { name, service, prefix, client, url, ttlMs, timeoutMs } = checked;
  const { clock = systemClock, random = systemRandom } = checked;
  /** Clients do not apply their `keyPrefix` to it. */
  const channelName = `{${prefix}:${service}}`;
  /** A set with the addresses of the instances, and the beginning of the other keys. */
  const key = `${checked.keyPrefix ?? ""}${channelName}`;
  const recordOf = (address: string) => `${key}:${address}`;
  const connection = client ? connectionOf(client, timeoutMs, clock) : connectionTo(checked, clock);
  const asked = { name, key, server: client ? "the option client" : formatEndpoint(url) };
  const fail = (error: unknown): never => {
    throw toRedisError(error, asked);
  };
  const send = (command: Command, ...values: Argument[]) => connection.send(command, ...values).catch(fail);

  /** The addresses with their records, which are null if they have expired. */
  const read = async () => {
    const addresses = ((await send("SMEMBERS", key)) as unknown[]).map(String);
    const records = addresses.length > 0 ? ((await send("MGET", addresses.map(recordOf))) as unknown[]) : [];
    return addresses.map((address, index) => ({ address, record: records[index] }));
  };
  const removeExpired = async () => {
    const expired = (await read()).filter(({ record }) => record === null).map(({ address }) => address);
    // An instance that comes back at this moment adds its address again when it renews.
    if (expired.length > 0) await send("SREM", key, expired);
  };

  const lookup = async () => {
    const found = await read();
    return found.flatMap(({ address, record }) => (record === null ? [] : instanceOf(recordOf(address), record)));
  };
  // Each step has its own timeout, whose error names the cause. This one leaves room for all, also after a redirection.
  const allStepsMs = 2 * AUTH_TIMEOUT_MS + 8 * timeoutMs;

  const finder = defineDiscovery({
    name,
    clock,
    random,
    lookup,
    pollMs: ttlMs,
    timeoutMs: allStepsMs,
    addressHints: () => ({ registryHosts: client ? hostsOf(client) : [url.host] }),
    changes() {
      const hints = conflatingChannel<unknown>(
        () => false,
        () => void subscribed.then((close) => close(), lost),
      );
      const lost = (error: unknown) => hints.fail(toRedisError(error, asked));
      const subscribed = connection
        .subscriber()
        .then((own) => subscribe(own, channelName, () => hints.push(undefined), lost));
      subscribed.catch(lost);
      return hints;
    },
  });
  // A withdrawal delays the end of the program, so it has less time than a lookup.
  const announcer = defineDiscovery({
    name,
    clock,
    random,
    lookup,
    timeoutMs: 1.5 * timeoutMs,
    registration: {
      renewMs: ttlMs / 3,
      timeoutMs: allStepsMs,
      async register(self) {
        const address = formatEndpoint(self);
        await Promise.all([send("PSETEX", recordOf(address), ttlMs, JSON.stringify(self)), send("SADD", key, address)]);
        await Promise.all([send("PUBLISH", channelName, address), removeExpired()]);
      },
      async renew(self) {
        const address = formatEndpoint(self);
        const changes = await Promise.all([send("PEXPIRE", recordOf(address), ttlMs), send("SADD", key, address)]);
        // The record was there, and its address, too.
        return changes.map(Number).join() === "1,0";
      },
      async unregister(self) {
        const address = formatEndpoint(self);
        await Promise.all([send("DEL", recordOf(address)), send("SREM", key, address)]);
        await send("PUBLISH", channelName, address);
      },
    },
    dispose: connection.close,
  });
  return {
    ...finder,
    announce: announcer.announce,
    async [Symbol.asyncDispose]() {
      await Promise.all([finder, announcer].map((part) => part[Symbol.asyncDispose]()));
    },
  };
}

function instanceOf(key: string, record: unknown): InstanceLike {
  try {
    return JSON.parse(String(record)) as ServiceInstance;
  } catch {
    return unreadable(`The value of the key ${key} is not JSON.`);
  }
}

/** Reads `redis:` URLs, for `discoveryFromUrl` and the command line. */
export const redisAdapter: AdapterDescription = describeAdapter(redisDiscovery);
