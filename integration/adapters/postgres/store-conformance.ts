import { type ConformanceRunner, faultProxy, storeConformance } from "@rollcall/conformance";
import type { Store } from "@rollcall/core/store";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import * as vitest from "vitest";
import { ADMIN, PostgresServer, startPgBouncer } from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";

/** Long enough for a busy machine. */
const TIMEOUT_MS = 4_000;

type Connect = (url: string, tablePrefix: string) => Store;

const withUrl: Connect = (url, tablePrefix) => postgresStore({ url, tablePrefix, timeoutMs: TIMEOUT_MS });

/** The pool has settings and parsers that the store must not depend on. */
const withPool: Connect = (connectionString, tablePrefix) => {
  const pool = new pg.Pool({
    connectionString,
    options:
      "-c synchronous_commit=off -c default_transaction_isolation=serializable -c standard_conforming_strings=off",
    types: { getTypeParser: (type: number) => (type === pg.types.builtins.TEXT ? String : () => "parsed") },
  }).on("error", () => {});
  const store = postgresStore({ pool, tablePrefix, timeoutMs: TIMEOUT_MS });
  return {
    ...store,
    ...(store.snapshot && { snapshot: store.snapshot }),
    async [Symbol.asyncDispose]() {
      await store[Symbol.asyncDispose]();
      if (!pool.ending) await pool.end();
    },
  };
};

const VARIANTS = {
  PostgreSQL: { connect: withUrl, isPooled: false },
  "PostgreSQL with the pool of the application": { connect: withPool, isPooled: false },
  "PostgreSQL through PgBouncer": { connect: withUrl, isPooled: true },
};

export async function postgresStoreConformance(runner: ConformanceRunner, name: keyof typeof VARIANTS): Promise<void> {
  const { connect, isPooled } = VARIANTS[name];
  if (!postgres || (isPooled && !pgbouncer)) {
    vitest.it.skip(`${name}: store conformance`);
    return;
  }
  const server = await PostgresServer.start(postgres, { shared_preload_libraries: "pg_stat_statements" });
  let places = 0;
  const run = async (sql: string) => {
    const admin = new pg.Client(server.url());
    await admin.connect();
    return await admin.query(sql).finally(() => admin.end());
  };
  const awaitStandby = async (name: string) => {
    await run(`ALTER SYSTEM SET synchronous_standby_names = '${name}'`);
    await run("SELECT pg_reload_conf()");
    // The checkpointer passes the setting on. It reloads before it takes a request: CheckpointerMain in checkpointer.c.
    await vitest.expect
      .poll(async () => (await run("SHOW synchronous_standby_names")).rows)
      .toEqual([{ synchronous_standby_names: name }]);
    await run("CHECKPOINT");
  };
  await run(
    "CREATE EXTENSION pg_stat_statements; CREATE ROLE anon; ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO anon",
  );

  storeConformance(runner, {
    name,
    async open() {
      // One for each case, because PgBouncer 1.18 can crash if a door cuts off a request to cancel.
      const pooler = isPooled && pgbouncer ? await startPgBouncer(pgbouncer, server) : undefined;
      const tablePrefix = `c${++places}`;
      const forTables = async (sql: (table: string) => string) =>
        void (await run([`${tablePrefix}_states`, `${tablePrefix}_alarms`].map(sql).join("; ")));
      return {
        refuse: async (state) => void (await run(`ALTER TABLE ${tablePrefix}_states ADD CHECK (state <> '${state}')`)),
        vanish: () => forTables((table) => `DROP TABLE ${table} CASCADE`),
        async backUp() {
          await forTables((table) => `CREATE TABLE old_${table} AS SELECT * FROM ${table}`);
          return () => forTables((table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM old_${table}`);
        },
        log: async () => server.log() + JSON.stringify((await run("SELECT query FROM pg_stat_statements")).rows),
        async isPublic() {
          const { rows } = await run(`SELECT has_table_privilege('anon', '${tablePrefix}_states', 'SELECT, UPDATE')`);
          return rows[0].has_table_privilege;
        },
        async withoutDurability(during) {
          await awaitStandby("away");
          await during().finally(() => awaitStandby(""));
        },
        async create() {
          const door = await faultProxy({ port: pooler?.port ?? server.port });
          return { store: connect(server.url(ADMIN, door.port), tablePrefix), door };
        },
        async restart() {
          await pooler?.process.kill();
          await server.kill();
          await server.start();
          await pooler?.process.start();
        },
        dispose: () => pooler?.process[Symbol.asyncDispose](),
      };
    },
    async dispose() {
      await server[Symbol.asyncDispose]();
    },
  });
}
