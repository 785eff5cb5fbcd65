import { type Announcer, type DefinedDiscovery, defineDiscovery, type InstanceLike, sleep } from "@rollcall/core";
import { removed } from "@rollcall/core/adapter";
import { sessionsOf } from "./connections/borrowed.js";
import type { Connections } from "./connections/connections.js";
import { sessionsTo } from "./connections/pool.js";
import { endSessions } from "./connections/sessions.js";
import { toPostgresError } from "./failures.js";
import { notifications } from "./notifications.js";
import { checkOptions, type PostgresDiscoveryOptions } from "./options.js";
import { postgresRegistration, WITHDRAWN } from "./registration.js";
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
  const backoffs = shared?.backoffs ?? new Map();
  const sessions = client ? sessionsOf(client, checked) : sessionsTo(checked, "discovery", 2, shared, backoffs);
  const listening = client ? sessions : sessionsTo(checked, "discovery", Infinity, undefined, backoffs);
  const run = statementsOn(sessions, { ...checked, ...ofBackend });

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
    async lookup({ signal }) {
      const fields = "'host', host, 'port', port, 'id', id, 'metadata', nullif(jsonb_strip_nulls(metadata), '{}')";
      const text = `SELECT json_strip_nulls(json_build_object(${fields}))::text AS instance, (expires_at > now())::text AS alive
        FROM ${table} WHERE service = $1
        AND (expires_at > now() OR metadata = '${WITHDRAWN}' AND expires_at > now() - interval '1 hour')`;
      // As text, because the application may have replaced the parser of `pg` for JSON.
      return (await run(signal, text)).map(({ instance, alive }) => {
        const entry = JSON.parse(String(instance)) as InstanceLike;
        return alive === "true" ? entry : removed(entry);
      });
    },
    async *changes({ signal }) {
      try {
        yield* notifications(listening, checked, { channel, payload: service }, signal);
      } catch (error) {
        if (!isServerFull(error)) throw toPostgresError(error, checked);
      }
      // Poll instead. A pooler, a standby, and a server without a spare connection send no notifications.
      for (; !signal.aborted; await sleep(clock, renewMs, signal)) yield;
    },
    registration: (self) => postgresRegistration(self, run, { table, channel, ttlMs }),
    async dispose() {
      await Promise.all([...new Set([sessions, listening])].map(endSessions));
    },
  });
}

/** A `Client` of `pg` has its host, and a `Pool` its options. */
function hostsOf(client: unknown): (string | undefined)[] {
  const { host, options } = Object(client);
  return [host ?? options?.connectionString ?? options?.host];
}
