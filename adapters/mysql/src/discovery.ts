import { randomUUID } from "node:crypto";
import {
  type Announcer,
  type DefinedDiscovery,
  defineDiscovery,
  type InstanceLike,
  type ServiceInstance,
  systemClock,
  systemRandom,
  unreadable,
} from "@rollcall/core";
import {
  type AddressRecords,
  type ConnectionShare,
  JointLookups,
  millisecondsRule,
  type OptionRules,
  readOptions,
  registrationByAddress,
  removed,
  SharedConnections,
} from "@rollcall/core/adapter";
import { type MysqlServerOptions, NAME_RULE, poolsFor, SERVER_DEFAULTS, SERVER_RULES } from "./server/options.js";
import type { Pool } from "./server/pool.js";
import { type Run, requestsOn } from "./server/requests.js";
import { IS_PRIMARY, type Row, type Session, type Value } from "./server/session.js";
import { instanceTables } from "./server/tables.js";

/** Options of {@link mysqlDiscovery}. Durations are milliseconds. */
export interface MysqlDiscoveryOptions extends MysqlServerOptions {
  /** Name under which the nodes find each other, such as `orders-cluster`. It is the same on all nodes of a system. */
  readonly service: string;
  /**
   * Time for which an instance stays listed after its process has crashed or lost the server. A running process renews
   * its row three times in that time. At least 1,000. Default 15,000.
   */
  readonly ttlMs?: number;
  /** Interval at which a node reads the listing, to notice the instances that have come or gone. Default 2,000. */
  readonly pollMs?: number;
  /** Timeout for each request, including the time to connect. Default 3,000. */
  readonly timeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const MYSQL_DEFAULTS = Object.freeze({ ...SERVER_DEFAULTS, ttlMs: 15_000, pollMs: 2_000, timeoutMs: 3_000 });

/**
 * The table has no columns for the writer of a row and for its withdrawal. Both are keys of the metadata with the value
 * null, which listings leave out.
 */
const WRITER = "rollcall-writer:";
const WITHDRAWN = '{"rollcall-withdrawn":null}';

const IS_ALIVE = "expires_at > UTC_TIMESTAMP(6)";

const RULES: OptionRules<MysqlDiscoveryOptions> = {
  service: { ...NAME_RULE, isRequired: true },
  ...SERVER_RULES,
  ttlMs: millisecondsRule(1_000),
  pollMs: millisecondsRule(1),
  timeoutMs: millisecondsRule(1),
};

/** With one more for an announcement, a process has three. */
const SHARED_CONNECTIONS = 2;
/** A statement for several services always has so many, so that a connection prepares only one. */
const JOINT_SERVICES = 128;

const jointOnPool = new WeakMap<Pool, JointLookups<Row>>();

/** A request on a connection that has turned out to be closed is repeated by {@link requestsOn}. */
const sharing = new SharedConnections<Pool>({ close: (pool) => pool.close() });

/**
 * Finds and announces instances of a service in a table of MySQL or MariaDB.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function mysqlDiscovery(options: MysqlDiscoveryOptions): DefinedDiscovery & Announcer {
  const checked = readOptions("mysqlDiscovery", options, RULES, MYSQL_DEFAULTS);
  const { clock, password, pool, service, tablePrefix, timeoutMs, tls, url } = checked;
  const createPool = poolsFor("mysqlDiscovery", checked);
  const own = createPool();
  const share = sharing.shareFor({
    name: `mysql(${service})`,
    key: [url, password, tls, tablePrefix, timeoutMs, clock],
    own,
    create: () => createPool(SHARED_CONNECTIONS),
  });
  // The pool of the application is shared already, and gets each connection back at once.
  if (pool) share.separate();
  return discoveryOn(own, checked, share);
}

/** @param share missing for the pool of a backend, which closes that pool itself */
export function discoveryOn(
  pool: Pool,
  options: MysqlDiscoveryOptions,
  share?: ConnectionShare<Pool>,
): DefinedDiscovery & Announcer {
  const checked = { ...MYSQL_DEFAULTS, ...options };
  const { clock = systemClock, pollMs, random = systemRandom, service, timeoutMs, ttlMs } = checked;
  const name = `mysql(${service})`;
  const tables = instanceTables(checked.tablePrefix);
  const [table] = tables.names;
  const runs = new Map<Pool, Run>();
  const runOn = (used: Pool) => requestsOn(used, { ...checked, name, tables, connections: 2, isUrgent: true });
  const run: Run = (...request) => runs.getOrInsertComputed(share?.current() ?? pool, runOn)(...request);
  const recordsOf = (suffix: string) => rowsOf(run, String(table), service + suffix, ttlMs);
  const lookup: AddressRecords["lookup"] = async ({ signal }) => {
    const joint = jointOnPool.getOrInsertComputed(share?.current() ?? pool, () => new JointLookups(JOINT_SERVICES));
    const rows = await joint.lookUp(service, (work) =>
      run(signal, (session) => work((services) => rowsByService(session, String(table), services))),
    );
    return rows.map(instanceOf);
  };

  return defineDiscovery({
    name,
    clock,
    random,
    pollMs,
    // Let the request time out before core does, because the request's error names the server.
    timeoutMs: 1.25 * timeoutMs,
    addressHints: () => ({ registryHosts: [pool.source.host] }),
    describeQuery() {
      const { address, database } = pool.source;
      // If a password in the URL of a pool has an unencoded slash, the client takes its end for the database.
      const isShown = database && !database.includes("@");
      const place = `the table ${table}${isShown ? ` of the database ${database}` : ""}`;
      return `MySQL at ${address} for the service ${service}, in ${place}`;
    },
    lookup,
    registration(self) {
      share?.separate();
      return registrationByAddress(self, randomUUID(), recordsOf);
    },
    dispose: () => share?.close(),
  });
}

/** The rows of one service. */
function rowsOf(run: Run, table: string, service: string, ttlMs: number): AddressRecords {
  const change = (signal: AbortSignal, sql: string, ...values: Value[]) =>
    run(signal, async (session) => {
      await session.requirePrimary();
      return await session.change(sql, [service, ...values]);
    });
  const expiry = `UTC_TIMESTAMP(6) + INTERVAL ${Math.ceil(1000 * ttlMs)} MICROSECOND`;
  const atAddress = "service = ? AND host = ? AND port = ?";

  /** The registration of one instance. It leaves the row alone while another announcer has replaced it. */
  const registration: AddressRecords["registration"] = ({ host, port, id }, writerId) => {
    const writer = WRITER + writerId;
    const metadataOf = ({ metadata }: ServiceInstance) => JSON.stringify({ ...metadata, [writer]: null });
    /** Changes the row if it is this writer's. Resolves with whether any writer has a live row at the address. */
    const refresh = (signal: AbortSignal, metadata: string | null) =>
      run(signal, async (session) => {
        await session.requirePrimary();
        const sql = `UPDATE ${table} SET metadata = COALESCE(?, metadata), expires_at = ${expiry}
        WHERE ${atAddress} AND INSTR(metadata, ?) > 0 AND ${IS_ALIVE}`;
        if ((await session.change(sql, [metadata, service, host, port, writer])) > 0) return true;
        const replacement = `SELECT port FROM ${table} WHERE ${atAddress} AND ${IS_ALIVE}`;
        return (await session.rows(replacement, [service, host, port])).length > 0;
      });
    return {
      renewMs: ttlMs / 3,
      async register(self, { signal }) {
        const sql = `INSERT INTO ${table} (service, host, port, id, metadata, expires_at) VALUES (?, ?, ?, ?, ?, ${expiry})
          ON DUPLICATE KEY UPDATE id = VALUES(id), metadata = VALUES(metadata), expires_at = VALUES(expires_at)`;
        await change(signal, sql, host, port, id ?? null, metadataOf(self));
        await change(
          signal,
          `DELETE FROM ${table} WHERE service = ? AND expires_at < UTC_TIMESTAMP() - INTERVAL 1 HOUR`,
        );
      },
      async update(self, request) {
        if (!(await refresh(request.signal, metadataOf(self)))) await this.register(self, request);
      },
      renew: (_, { signal }) => refresh(signal, null),
      async unregister(_, { signal }) {
        // Rows are kept for an hour after their expiry, so this tombstone lasts a minute.
        const sql = `UPDATE ${table} SET metadata = '${WITHDRAWN}', expires_at = UTC_TIMESTAMP() - INTERVAL 59 MINUTE
          WHERE ${atAddress} AND INSTR(metadata, ?) > 0`;
        await change(signal, sql, host, port, writer);
      },
    };
  };

  return {
    async lookup({ signal, hosts }) {
      const condition = `service = ? ${hosts ? "AND host BETWEEN ? AND ?" : ""}`;
      const values = hosts ? [service, hosts.first, hosts.last] : [service];
      const rows = await run(signal, (session) => listedRows(session, table, condition, values));
      return rows.map(instanceOf);
    },
    registration,
  };
}

/** The live rows and the recent withdrawals. The last column is the service. */
async function listedRows(
  session: Session,
  table: string,
  condition: string,
  values: readonly Value[],
): Promise<Row[]> {
  const sql = `SELECT host, port, id, metadata, service FROM ${table} WHERE ${condition} AND ${IS_PRIMARY}
    AND (${IS_ALIVE} OR metadata = '${WITHDRAWN}' AND expires_at > UTC_TIMESTAMP() - INTERVAL 1 HOUR)`;
  const found = await session.rows(sql, values);
  // On a replica that lags, rows seem to have expired.
  if (found.length === 0) await session.requirePrimary();
  return found;
}

async function rowsByService(
  session: Session,
  table: string,
  services: readonly string[],
): Promise<Map<string, Row[]>> {
  const length = services.length === 1 ? 1 : JOINT_SERVICES;
  const values = Array.from({ length }, (_, at) => services[at % services.length] as string);
  const rows = await listedRows(session, table, `service IN (${values.map(() => "?")})`, values);
  return Map.groupBy(rows, (row) => String(row.at(-1)));
}

function instanceOf([host, port, id, metadata]: Row): InstanceLike {
  const address = { host: String(host), port: Number(port) };
  if (String(metadata) === WITHDRAWN) return removed(address);
  try {
    const fields = Object.entries<string>(JSON.parse(String(metadata)) ?? {}).filter(
      ([key]) => !key.startsWith(WRITER),
    );
    return {
      ...address,
      ...(id !== null && { id: String(id) }),
      ...(fields.length > 0 && { metadata: Object.fromEntries(fields) }),
    };
  } catch {
    return unreadable(`the metadata of ${host}:${port} is not JSON`);
  }
}
