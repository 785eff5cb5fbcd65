import { randomInt, randomUUID } from "node:crypto";
import { defineDiscovery, type InstanceLike, type RegistrationDefinition, type ServiceInstance } from "@rollcall/core";
import { removed } from "@rollcall/core/adapter";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { defineLease, LEASE_DEFAULTS, nextToken, type ValuesDefinition } from "@rollcall/core/lease";
import type { Database } from "./database.js";
import { databaseOf, readSqliteOptions, type SqliteStoreOptions, storeOn } from "./store.js";
import type { Request, Step, Values } from "./thread/messages.js";

/** Options of `sqliteBackend`. */
export interface SqliteBackendOptions extends SqliteStoreOptions {}

const TABLES: readonly Step[] = [
  `CREATE TABLE IF NOT EXISTS rollcall_instances (
    service TEXT NOT NULL, address TEXT NOT NULL, instance TEXT NOT NULL, ends INTEGER NOT NULL,
    PRIMARY KEY (service, address)) STRICT`,
  `CREATE TABLE IF NOT EXISTS rollcall_leases (
    service TEXT NOT NULL, key TEXT NOT NULL, owner TEXT NOT NULL, token INTEGER NOT NULL, ends INTEGER NOT NULL,
    PRIMARY KEY (service, key)) STRICT`,
].map((sql) => [sql, [{}]]);

/** Read in the transaction, because a request may have waited for a lock. */
const NOW = "CAST(unixepoch('subsec') * 1000 AS INTEGER)";
const INSTANCE_MS = 15_000;
/** A withdrawn row has expired, and tells subscribers for this long that it was not lost. */
const TOMBSTONE_MS = 60_000;
const POLL_MS = 500;

type Run = (mode: Request["mode"], sql: string, values?: Values) => Promise<Values[]>;

/**
 * Discovery, leases and a store in one SQLite file, for `settings.backend` of the processes of one machine.
 *
 * @throws DiscoveryError `INVALID_OPTION` naming the option
 */
export function sqliteBackend(options: SqliteBackendOptions): Backend {
  const checked = readSqliteOptions("sqliteBackend", options);
  return defineBackend({
    name: "sqlite",
    open({ isClient = false, system }) {
      const database = databaseOf(checked, isClient);
      const run = statementsOn(database, system, isClient);
      return {
        discovery: discoveryOn(run, checked, system),
        lease: leaseOn(run, checked.name),
        store: storeOn(database, checked),
        defaults: { isLocal: true },
        dispose: () => database.close(),
      };
    },
  });
}

function statementsOn(database: Database, service: string, isClient: boolean): Run {
  let hasTables = isClient;
  return async (mode, sql, values = {}) => {
    const step: Step = [sql, [{ service, ...values }]];
    // Create the tables in the same request as the statement, so that no later request overtakes it.
    const rows = await (hasTables ? database.run(mode, [step]) : database.run("write", [...TABLES, step]));
    hasTables = true;
    return rows.at(-1)?.[0] ?? [];
  };
}

function discoveryOn(run: Run, { name, path, timeoutMs }: ReturnType<typeof readSqliteOptions>, system: string) {
  return defineDiscovery({
    name,
    timeoutMs,
    pollMs: POLL_MS,
    describeQuery: () => `the SQLite file ${path} for the nodes of the system ${system}`,
    async lookup() {
      const sql = `SELECT instance, instance ->> 'withdrawn' AS withdrawn FROM rollcall_instances
        WHERE service = :service AND (ends > ${NOW} OR instance ->> 'withdrawn' > ${NOW} - ${TOMBSTONE_MS})`;
      return (await run("read", sql)).map(({ instance, withdrawn }) => {
        const entry = JSON.parse(String(instance)) as InstanceLike;
        return withdrawn ? removed(entry) : entry;
      });
    },
    registration: (self) => registrationOn(run, self),
  });
}

/** The registration of one instance. It leaves the row alone while another announcer has replaced it. */
function registrationOn(run: Run, { host, port }: ServiceInstance): RegistrationDefinition {
  const own = { address: `${host} ${port}`, writer: randomUUID() };
  const upsert = `INSERT INTO rollcall_instances
    VALUES (:service, :address, json_set(:instance, '$.writer', :writer), ${NOW} + ${INSTANCE_MS})
    ON CONFLICT (service, address) DO UPDATE SET instance = excluded.instance, ends = excluded.ends`;
  const withdraw = `UPDATE rollcall_instances SET ends = 0, instance = json_set(instance, '$.withdrawn', ${NOW})
    WHERE service = :service AND address = :address AND instance ->> 'writer' = :writer`;
  const removeExpired = `DELETE FROM rollcall_instances
    WHERE service = :service AND coalesce((instance ->> 'withdrawn') + ${TOMBSTONE_MS}, ends) < ${NOW}`;
  const write = (self: ServiceInstance, sql: string) => run("write", sql, { ...own, instance: JSON.stringify(self) });
  const refresh = async (self: ServiceInstance) => {
    await write(self, `${upsert} WHERE ends <= ${NOW} OR instance ->> 'writer' = :writer`);
    return true;
  };
  return {
    renewMs: INSTANCE_MS / 3,
    register: (self) => write(self, upsert),
    update: refresh,
    renew: refresh,
    unregister: () => Promise.all([run("write", withdraw, own), run("write", removeExpired)]),
  };
}

/** Requests keep their order in the thread, so none overtakes a later one of its owner. */
function leaseOn(run: Run, name: string) {
  const { ttlMs } = LEASE_DEFAULTS;
  const held = "service = :service AND key = :key AND token = :token";
  const take = `INSERT INTO rollcall_leases VALUES (:service, :key, :owner, :token, ${NOW} + ${ttlMs})
    ON CONFLICT (service, key) DO UPDATE SET owner = :owner, token = max(:token, token + 1), ends = excluded.ends
    WHERE ends <= ${NOW} OR owner = :owner RETURNING token`;
  const renew = `UPDATE rollcall_leases SET ends = ${NOW} + ${ttlMs} WHERE ${held} AND ends > ${NOW} RETURNING 1`;
  return defineLease<number>({
    name,
    async take(key, { owner }) {
      const timeMs = Date.now();
      const [row] = await run("write", take, { key, owner, token: nextToken(timeMs) });
      return row && { token: Number(row.token), timeMs, handle: Number(row.token) };
    },
    renew: async (key, token) => (await run("write", renew, { key, token })).length > 0,
    give: async (key, token) =>
      void (await run("write", `UPDATE rollcall_leases SET ends = 0 WHERE ${held}`, { key, token })),
    values: valuesOn(run),
  });
}

/** In the row of a value, `owner` is the value and `token` its version, which is random so that no restore repeats it. */
function valuesOn(run: Run): ValuesDefinition {
  const select = "SELECT owner, token FROM rollcall_leases WHERE service = :service AND key = :key";
  const insert = `INSERT INTO rollcall_leases VALUES (:service, :key, :value, :next, 0)
    ON CONFLICT (service, key) DO NOTHING RETURNING token`;
  const update = `UPDATE rollcall_leases SET owner = :value, token = :next
    WHERE service = :service AND key = :key AND token = :version RETURNING token`;
  return {
    async read(key) {
      const [row] = await run("urgent", select, { key });
      return row && { value: String(row.owner), version: String(row.token) };
    },
    async replace(key, value, { version }) {
      const write = { key, value, next: randomInt(1, 2 ** 48) };
      const [row] = await (version === undefined
        ? run("write", insert, write)
        : run("write", update, { ...write, version }));
      return row && String(row.token);
    },
  };
}
