import { randomUUID } from "node:crypto";
import {
  type Announcer,
  type DefinedDiscovery,
  defineDiscovery,
  formatEndpoint,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import { hintChannel } from "@rollcall/core/adapter";
import { type Argument, type Command, hostsOf } from "./client.js";
import { locationOf } from "./client-location.js";
import { connectionOf, connectionTo } from "./connection.js";
import { toRedisError } from "./failures.js";
import { AUTH_TIMEOUT_MS, checkOptions, type RedisDiscoveryOptions } from "./options.js";
import { recordsOn } from "./records.js";
import { FailoverGrace, usesSentinel } from "./sentinel.js";
import { watchSentinels } from "./sentinel-connections.js";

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
  const key = `${checked.keyPrefix ?? ""}${channelName}`;
  const connection = client ? connectionOf(client, checked, clock) : connectionTo(checked, clock);
  const { share } = connection;
  const hasSentinel = usesSentinel(client);
  const grace = hasSentinel ? new FailoverGrace(client, clock, ttlMs) : undefined;
  const sentinelErrors = client && watchSentinels(client);
  const asked = { name, key, hasSentinel, sentinelErrors, server: client ? "the option client" : formatEndpoint(url) };
  const fail = (error: unknown): never => {
    grace?.failed();
    throw share.named(toRedisError(error, asked));
  };
  const send = (command: Command, ...values: Argument[]) => connection.send(command, ...values).catch(fail);

  const records = recordsOn(send, key, channelName, ttlMs, grace);
  const lookup = async () => (await share.lookUp(records.lookup)).values();
  // Each step has its own timeout, whose error names the cause. This one leaves room for all, also after a redirection.
  const allStepsMs = 2 * AUTH_TIMEOUT_MS + 8 * timeoutMs;

  const hosts = () => (client ? hostsOf(client) : [url.host]);
  const finder = defineDiscovery({
    name,
    clock,
    random,
    lookup,
    lookupRecords: (_, addresses) => share.lookUp(() => records.lookup(addresses)),
    // A failover that lets records expire takes two thirds of their lifetime or more. A poll has to notice it.
    pollMs: hasSentinel ? ttlMs / 3 : ttlMs,
    timeoutMs: allStepsMs,
    addressHints: () => ({ registryHosts: hosts() }),
    describeQuery() {
      const own = { servers: formatEndpoint(url), database: url.database, keyPrefix: "" };
      const { servers, database, keyPrefix } = client ? locationOf(client) : own;
      const place = database === undefined ? "" : ` in the database ${database}`;
      return `Redis at ${servers} for the keys that begin with ${keyPrefix}${key}${place}`;
    },
    onIdle: () => connection.rest?.(),
    changes({ signal }) {
      signal.throwIfAborted();
      const hints = hintChannel(signal, () => unsubscribe());
      const onError = (error: unknown) => hints.fail(share.named(toRedisError(error, asked)));
      const unsubscribe = connection.subscribe({ channel: channelName, onMessage: hints.push, onError });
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
    registration(self) {
      share.separate();
      return { ...records.registration(self, randomUUID()), timeoutMs: allStepsMs };
    },
    onIdle: () => connection.rest?.(),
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
