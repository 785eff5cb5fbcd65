import {
  discoveryConformance,
  faultProxy,
  leaseConformance,
  type PassOptions,
  storeConformance,
} from "@rollcall/conformance";
import type { Store } from "@rollcall/core/store";
import { createTablesSql, mysqlDiscovery, mysqlLease, mysqlStore } from "@rollcall/mysql";
import * as vitest from "vitest";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";
import type { Mysql } from "../../harness/servers/install/mysql.ts";
import { ADMIN, DATABASE, MysqlServer } from "../../harness/servers/mysql.ts";
import { peersOn } from "./peers.ts";
import { semiSync } from "./replication.ts";
import { unusualPool } from "./unusual-pool.ts";

/** Long enough for a busy machine. */
const TIMEOUT_MS = 4_000;
const TTL_MS = 12_000;
const GUEST = { name: "guest", secret: "secret-of-guest" };

/** The adapter must not depend on it. */
const TIME_ZONE = { default_time_zone: "+11:00" };

export async function discoverySuite(program: Mysql | undefined): Promise<void> {
  if (!program) return void vitest.it.skip("discovery conformance");
  const server = await MysqlServer.start(program, TIME_ZONE);
  await server.run(createTablesSql().join(";"));
  const peers = peersOn(server);
  let places = 0;
  discoveryConformance(runner, {
    name: program.kind,
    has: ["idle", "options", "readiness", "replacement", "removals"],
    without: {
      order: "rows have no order",
      duplicates: "the primary key has host and port",
      quietWatch: "the adapter only polls",
    },
    settleMs: 30_000,
    quietMs: 800,
    lookupTimeoutMs: 1.25 * TIMEOUT_MS,
    releaseMs: 2500,
    async open() {
      const service = `c${++places}`;
      const door = await faultProxy({ port: server.port });
      const optionsFor = (secret: string, more = "") => ({
        service: `${service}${more}`,
        url: server.url({ ...ADMIN, secret }, door.port),
        ...{ ttlMs: 1000, pollMs: 100, timeoutMs: TIMEOUT_MS },
      });
      return {
        create: (pass) => mysqlDiscovery(pass(optionsFor(ADMIN.secret))),
        createUnknown: (pass) => mysqlDiscovery(pass(optionsFor(ADMIN.secret, "-unknown"))),
        createWithPassword: (pass, password) => mysqlDiscovery(pass(optionsFor(password))),
        add: (instance) => peers.put(service, [instance]),
        addToOtherService: (instance, rename) => peers.put(rename(service), [instance]),
        remove: (instance) => peers.remove(service, [instance]),
        addMalformed: () => peers.put(service, [{ host: "10.77.99.99", port: 0 }]),
        forget: (instance) => peers.remove(service, [instance]),
        async wipe() {
          await server.run("DROP TABLE rollcall_instances");
          door.cut();
        },
        door,
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}

export async function leaseSuite(program: Mysql | undefined): Promise<void> {
  if (!program) return void vitest.it.skip("lease conformance");
  const server = await MysqlServer.start(program, TIME_ZONE);
  await server.run(`${createTablesSql().join(";")}; CREATE USER ${GUEST.name} IDENTIFIED BY '${GUEST.secret}';
    GRANT SELECT ON ${DATABASE}.* TO ${GUEST.name}`);
  let places = 0;
  leaseConformance(runner, {
    name: program.kind,
    // The next owner waits for the whole time, which begins when it first asks.
    expiryMs: 2 * TTL_MS,
    open() {
      const service = `c${++places}`;
      const create = async (pass: PassOptions, user: typeof GUEST) => {
        const door = await faultProxy({ port: server.port });
        return { lease: mysqlLease(pass({ service, url: server.url(user, door.port), ttlMs: TTL_MS })), door };
      };
      return {
        create: (pass) => create(pass, ADMIN),
        createWithoutRights: (pass) => create(pass, GUEST),
        async forget(key) {
          await server.run("DELETE FROM rollcall_leases WHERE service = ? AND `key` = ?", [service, key]);
        },
        restart: () => server.restart(),
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}

export async function storeSuite(program: Mysql | undefined, through: "url" | "pool"): Promise<void> {
  if (!program) return void vitest.it.skip("store conformance");
  const { enabled, settings } = semiSync(program);
  const server = await MysqlServer.start(program, { ...settings, server_id: 1, performance_schema: "ON" });
  await server.run(`CREATE USER ${GUEST.name} IDENTIFIED BY '${GUEST.secret}'`);
  let places = 0;

  const connect = (url: string, tablePrefix: string): Store => {
    if (through === "url") return mysqlStore({ url, tablePrefix, timeoutMs: TIMEOUT_MS });
    const pool = unusualPool(url, program);
    const store = mysqlStore({ pool: pool.promise(), tablePrefix, timeoutMs: TIMEOUT_MS });
    return {
      ...store,
      ...(store.snapshot && { snapshot: store.snapshot }),
      async [Symbol.asyncDispose]() {
        await store[Symbol.asyncDispose]();
        pool.end(() => {});
      },
    };
  };

  storeConformance(runner, {
    name: `${program.kind} with ${through}`,
    open() {
      const tablePrefix = `c${++places}`;
      const forTables = async (sql: (table: string) => string) =>
        void (await server.run([`${tablePrefix}_states`, `${tablePrefix}_alarms`].map(sql).join("; ")));
      return {
        async refuse(state) {
          await server.run(`ALTER TABLE ${tablePrefix}_states ADD CHECK (state <> '${state}')`);
        },
        vanish: () => forTables((table) => `DROP TABLE ${table}`),
        async backUp() {
          await forTables((table) => `CREATE TABLE old_${table} AS SELECT * FROM ${table}`);
          return () => forTables((table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM old_${table}`);
        },
        async log() {
          const digests = await server.run("SELECT * FROM performance_schema.events_statements_summary_by_digest");
          return server.process.lines.join("\n") + JSON.stringify(digests);
        },
        async isPublic() {
          await using guest = mysqlStore({ url: server.url(GUEST), tablePrefix });
          return await guest.keys({ collection: "any", from: "", limit: 1 }).then(Boolean, (error) => {
            return error.code !== "FORBIDDEN";
          });
        },
        async withoutDurability(during) {
          await server.run(`SET GLOBAL ${enabled} = ON`);
          await during().finally(() => server.restart());
        },
        async create() {
          const door = await faultProxy({ port: server.port });
          return { store: connect(server.url(ADMIN, door.port), tablePrefix), door };
        },
        restart: () => server.restart(),
      };
    },
    dispose: () => server[Symbol.asyncDispose](),
  });
}
