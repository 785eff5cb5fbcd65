import { randomUUID } from "node:crypto";
import { type Announcer, type DefinedDiscovery, defineDiscovery, sleep } from "@rollcall/core";
import { type AddressRecords, registrationByAddress } from "@rollcall/core/adapter";
import type { Connections } from "./connections/connections.js";
import { endSessions } from "./connections/sessions.js";
import { connectionsFor } from "./discovery-connections.js";
import { toPostgresError } from "./failures.js";
import { lookupRows } from "./lookup-rows.js";
import { checkOptions, type PostgresDiscoveryOptions } from "./options.js";
import { postgresRegistration } from "./registration.js";
import { isServerFull } from "./server/capacity.js";
import { describeQuery } from "./server/query-description.js";
import type { OfBackend } from "./server/server.js";
import { statementsOn } from "./statements.js";

/**
 * Finds and announces instances of a service in a table of PostgreSQL.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function postgresDiscovery(options: PostgresDiscoveryOptions): DefinedDiscovery & Announcer {
  return discoveryOn(options);
}

/** @internal Its declaration would make users need the types of `pg`. */
export function discoveryOn(
  options: PostgresDiscoveryOptions,
  shared?: Connections,
  ofBackend?: OfBackend,
): DefinedDiscovery & Announcer {
  const checked = checkOptions(options);
  const { name, service, client, channel, ttlMs, timeoutMs } = checked;
  const { clock, random, connectTimeoutMs, destination } = checked;
  const { sql: table } = checked.table;
  const renewMs = ttlMs / 3;
  const { listener, sessions, share } = connectionsFor(options, checked, shared);
  const run = statementsOn(sessions, { ...checked, ...ofBackend });
  const recordsOf = (suffix: string): AddressRecords => {
    const on = suffix ? statementsOn(sessions, { ...checked, ...ofBackend, service: service + suffix }) : run;
    return {
      lookup: async ({ signal, hosts }) => (await lookupRows(on, table, signal, hosts)).values(),
      registration: (self, writer) => postgresRegistration(self, writer, on, { table, channel, ttlMs }),
    };
  };

  const hosts = () => destination?.hosts.map((each) => each.hostaddr ?? each.host) ?? hostsOf(client);
  return defineDiscovery({
    name,
    clock,
    random,
    pollMs: ttlMs,
    // Let the client time out before core does, because the client's error names the server.
    timeoutMs: Math.max(timeoutMs, connectTimeoutMs * (destination?.hosts.length ?? 1)) + timeoutMs / 2,
    addressHints: () => ({ registryHosts: hosts() }),
    describeQuery: () => describeQuery(checked),
    lookup: (request) => share.lookUp(() => recordsOf("").lookup(request)),
    lookupRecords: ({ signal }, keys) => share.lookUp(() => lookupRows(run, table, signal, keys)),
    async *changes({ signal }) {
      try {
        yield* listener().notifications(service, signal);
      } catch (error) {
        if (!isServerFull(error)) throw share.named(toPostgresError(error, checked));
      }
      // Poll instead. A pooler, a standby, and a server without a spare connection send no notifications.
      for (; !signal.aborted; await sleep(clock, renewMs, signal)) yield;
    },
    registration(self) {
      share.separate();
      return registrationByAddress(self, randomUUID(), recordsOf);
    },
    dispose: () => endSessions(sessions),
  });
}

/** A `Client` of `pg` has its host, and a `Pool` its options. */
function hostsOf(client: unknown): (string | undefined)[] {
  const { host, options } = Object(client);
  return [host ?? options?.connectionString ?? options?.host];
}
