// Where Pgpool-II sends a statement: pool_where_to_send in its pool_query_context.c.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Store } from "@rollcall/core/store";
import { type PostgresDiscoveryOptions, postgresBackend } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { deployments } from "../../harness/registries/deployments.ts";
import { startPgpool } from "../../harness/servers/pgpool.ts";
import { ADMIN, PostgresServer, startPgBouncer } from "../../harness/servers/postgres.ts";
import { expectOneActorToFail } from "../rejected-state.ts";
import { exportOf } from "../store-export.ts";
import { pgbouncer, pgpool, postgres } from "./programs.ts";
import {
  cart,
  clientOf,
  discoveryWith,
  distant,
  leaseWith,
  outcome,
  poolWith,
  serverWithAdmin,
  storeWith,
  writesTo,
} from "./support.ts";

const { meet } = deployments((options: Partial<PostgresDiscoveryOptions>) => discoveryWith(options));

async function makeStandby(server: PostgresServer): Promise<void> {
  const client = new pg.Client(server.url());
  await client.connect();
  const { rows } = await client.query("SHOW data_directory").finally(() => client.end());
  await writeFile(join(rows[0].data_directory, "standby.signal"), "");
  await server.kill();
  await server.start();
}

async function useAllRequests(store: Store, state: string): Promise<void> {
  const ids = [cart(1), cart(2)];
  const { collection } = cart(1);
  expect(await store.commit(await writesTo(store, [cart(1)], { state }))).toEqual(["ok"]);
  const writes = await writesTo(store, ids, { state, alarms: [{ name: "expire", at: 1 }] });
  expect(await store.commit(writes)).toEqual(["ok", "ok"]);
  expect(await store.commit(writes)).toEqual(["fenced", "fenced"]);
  expect(await store.peek?.(ids)).toEqual([state, state]);
  expect(await store.read?.(ids)).toMatchObject([{ state }, { state }]);
  expect(await store.keys({ collection, from: "", limit: 9 })).toEqual(["1", "2"]);
  expect(await store.due({ collection, shards: [0], until: 1, limit: 9 })).toHaveLength(2);
}

describe.skipIf(!postgres)("PostgreSQL", async () => {
  if (!postgres) return;
  // The standby has no tables and never gets any, so a request that reaches it fails.
  const [{ server, admin }, standby] = await Promise.all([serverWithAdmin(postgres), PostgresServer.start(postgres)]);
  afterAll(() => standby[Symbol.asyncDispose]());
  await makeStandby(standby);
  const [bouncer, balancer] = [pgbouncer, pgpool];
  const poolers = [
    { name: "Pgpool-II", start: balancer && (() => startPgpool(balancer, [server])), listens: true },
    { name: "Pgpool-II with a standby", start: balancer && (() => startPgpool(balancer, [server, standby], standby)) },
    { name: "Pgpool-II after a failover", start: balancer && (() => startPgpool(balancer, [standby, server])) },
    ...["session", "transaction", "statement"].map((mode) => ({
      name: `PgBouncer in ${mode} mode`,
      start: bouncer && (() => startPgBouncer(bouncer, server, mode)),
      listens: false,
    })),
  ];

  for (const { name, start, listens } of poolers) {
    describe.skipIf(!start)(`through ${name}`, () => {
      let url: string;
      beforeAll(async () => {
        const pooler = await start?.();
        url = server.url(ADMIN, pooler?.port);
        await admin.query("DROP TABLE IF EXISTS rollcall, rollcall_lease, rollcall_states, rollcall_alarms");
        return () => pooler?.process[Symbol.asyncDispose]();
      });

      it("serves all requests of a store, and leaves no transaction open on the standby", async () => {
        const pool = poolWith({ connectionString: url, max: 1 });
        for (const store of [storeWith({ url: `${url}?target_session_attrs=primary` }), storeWith({ pool })]) {
          for (const state of ["small", "large".repeat(40_000), "{}"]) await useAllRequests(store, state);
        }
        const open = "SELECT query FROM pg_stat_activity WHERE state LIKE 'idle in%'";
        expect((await (await clientOf(standby.url())).query(open)).rows).toEqual([]);
      });

      it("serves many requests at once from a distance, beside rejected ones", async () => {
        const proxy = await distant(Number(new URL(url).port), 30);
        const store = storeWith({ url: `${server.url(ADMIN, proxy.port)}?connection_limit=3` });
        await Promise.all(
          [cart(1), cart(2), { collection: "shop/$/tenures", key: "node" }].map((id) => store.claim([id])),
        );
        await admin.query("ALTER TABLE rollcall_states ADD CHECK (state <> 'refused')");
        const states = Array.from({ length: 30 }, (_, at) => (at % 10 === 5 ? "refused" : "ok"));
        const results = states.map(async (state, at) => {
          const writes = await writesTo(store, [{ collection: "shop/far", key: `${at}` }], { state });
          return await store.commit(writes).then(String, () => "refused");
        });
        expect(await Promise.all(results)).toEqual(states);
        if (name.includes("PgBouncer")) expect(proxy.mostInFlight).toBe(1);
      });

      it("reports a rejected write, and serves the next one and an export", async () => {
        const store = storeWith({ url });
        const writes = await writesTo(store, [cart(1)], { state: "bad" });
        await admin.query("ALTER TABLE rollcall_states ADD CHECK (state <> 'bad')");
        // In statement mode, PgBouncer may replace the error of a transaction with its own.
        await expect(store.commit(writes)).rejects.toMatchObject(
          name.includes("statement") ? {} : { isRejected: true },
        );
        await useAllRequests(store, "{}");
        if (name.includes("standby")) expect(await exportOf(url)).toContain("expire");
      });

      it("keeps a snapshot at its moment, or has none in statement mode", async () => {
        const store = storeWith({ url });
        const ids = [{ collection: "shop/snapshot", key: "a" }];
        await store.commit(await writesTo(store, ids, { state: "earlier" }));
        await using snapshot = await store.snapshot?.();
        await store.commit(await writesTo(store, ids, { state: "later" }));
        const states = (await snapshot?.read(ids))?.map((record) => record?.state);
        expect(states).toEqual(name.includes("statement") ? undefined : ["earlier"]);
      });

      it("fails only the actor whose state a constraint rejects", () =>
        expectOneActorToFail(postgresBackend({ url }), (word) =>
          admin.query(`ALTER TABLE rollcall_states ADD CHECK (state NOT LIKE '%${word}%')`),
        ));

      if (name.includes("standby")) {
        it("names a locked record, and writes it after the lock has ended", async () => {
          const patient = storeWith({ url });
          const writes = await writesTo(patient, [cart(1), cart(2)], { state: "{}" });
          const locker = await clientOf(server.url());
          await locker.query("BEGIN; SELECT FROM rollcall_states WHERE key = '2' FOR UPDATE");
          await expect(storeWith({ url, timeoutMs: 3_000 }).commit(writes)).rejects.toMatchObject({
            locked: [cart(2)],
          });
          await locker.query("COMMIT");
          expect(await patient.commit(writes)).toEqual(["ok", "ok"]);
        });
      }

      it("serves a store whose application discards the prepared statements", async () => {
        const pool = poolWith({ connectionString: url, max: 1 });
        const store = storeWith({ pool });
        await useAllRequests(store, "{}");
        await pool.query("DISCARD ALL");
        await useAllRequests(store, "{}");
      });

      it.each(["client", "url"])("serves values and leases with %s", async (kind) => {
        const lease = leaseWith(kind === "url" ? { url } : { pool: await clientOf(url) });
        const version = await lease.values?.replace(`value of ${kind}`, "first", { version: undefined });
        expect(await lease.values?.read(`value of ${kind}`)).toEqual({ value: "first", version });
        const held = await lease.acquire(kind, { owner: "a" });
        expect(held).toBeDefined();
        expect(await leaseWith({ url }).acquire(kind, { owner: "b" })).toBeUndefined();
        expect(await outcome(held?.release())).toBe("fine");
      });

      it("serves a client whose process id could be that of any server", async () => {
        const client = Object.assign(await clientOf(url), { processID: 1 });
        expect(await discoveryWith({ pool: client }).lookup()).toEqual([]);
      });

      it("tells a subscription of an announcement", async ({ onTestFinished }) => {
        const options = { url, ttlMs: listens ? 3_600_000 : 1_000 };
        await meet(options, options, onTestFinished);
      });
    });
  }
});
