import { existsSync } from "node:fs";
import { join } from "node:path";
import { consulDiscovery } from "@rollcall/consul";
import type { Announcer } from "@rollcall/core";
import { isReady } from "@rollcall/core/traffic";
import { postgresStore } from "@rollcall/postgres";
import { beforeAll, describe, type ExpectStatic, it } from "vitest";
import { atEnd, once } from "../../adapters/kubernetes/support/at-end.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { type Expected, readClusterRecords, readShopIn } from "./support/database-shop.ts";
import { DATABASES, queryPostgres } from "./support/databases.ts";
import { asJson, type Fixture, fixturesOf, READ_AT, setCalendar, textIn } from "./support/fixtures.ts";
import { rollcall, today } from "./support/packages.ts";
import { REGISTRIES } from "./support/registries.ts";
import {
  acquire,
  HELD_KEY,
  openAdapter,
  type RegistryRecords,
  VALUE_KEY,
  WITH_WORKER_RECORDS,
  workerOf,
} from "./support/registry-records.ts";
import type { Place, ServerKind } from "./support/server-kind.ts";

const onEnd = atEnd();
let places = 0;

/** A server runs once, for all tests of this file. */
async function serverOf(kind: ServerKind) {
  const start = await kind.find();
  const started = start && once(() => start(onEnd));
  const restore =
    started &&
    (async (fixture: Fixture): Promise<Place> => {
      const place = await (await started())(`fixture_${++places}`);
      await place.load(textIn(fixture, kind.dumpFile));
      return place;
    });
  return { adapter: kind.adapter, restore: restore as NonNullable<typeof restore>, isMissing: !restore, started };
}

const databases = await Promise.all(DATABASES.map(serverOf));
const registries = await Promise.all(REGISTRIES.map(serverOf));

// The certificate of a server needs the real date, so the servers start before a suite sets the calendar.
beforeAll(async () => void (await Promise.all([...databases, ...registries].map(({ started }) => started?.()))));

const expectedOf = (fixture: Fixture) => JSON.parse(textIn(fixture, "expected.json")) as Expected;

async function expectShop(expect: ExpectStatic, fixture: Fixture, adapter: string, options: object): Promise<void> {
  const { shop = {} } = expectedOf(fixture);
  // Several shops start at once on one server, and a request that times out would be repeated beside the first one.
  const patient = { ...options, timeoutMs: IN_TIME_MS };
  const { complaints, found } = await readShopIn(today, adapter, patient, Object.keys(shop));
  expect(asJson(found)).toEqual(shop);
  expect(complaints).toEqual([]);
}

describe("the records of discoveries and leases", () => {
  // By a later calendar, tokens would grow and leases would expire even if the adapter ignored the stored records.
  beforeAll(() => setCalendar(Date.UTC(2000, 0, 1)));

  for (const { adapter, isMissing, restore } of [...databases, ...registries]) {
    for (const fixture of fixturesOf(adapter)) {
      const { registry } = expectedOf(fixture);
      if (registry === undefined) continue;

      it.skipIf(isMissing).concurrent(
        `that ${fixture.commit} has written to ${adapter} open whole`,
        async ({ expect }) => {
          const { instance, service, tokens = {}, value } = registry;
          const place = await restore(fixture);
          await place.moveExpiry?.(service);
          await using parts = openAdapter(today, adapter, place, service);
          const { discovery, lease } = parts;

          if (instance) await expect.poll(() => discovery?.lookup(), { timeout: IN_TIME_MS }).toEqual([instance]);
          // A new owner first has to see that the renewals have stopped. SQLite has one clock, and needs no such wait.
          if (HELD_KEY in tokens && adapter !== "sqlite") {
            expect(await lease?.acquire(HELD_KEY, { owner: "next" })).toBeUndefined();
          }
          for (const [key, token] of Object.entries(tokens)) {
            await using held = await acquire(lease as NonNullable<typeof lease>, key, "next");
            expect(held.token).toBeGreaterThan(token);
          }
          if (value !== undefined) {
            const stored = await lease?.values?.read(VALUE_KEY);
            expect(stored?.value).toBe(value);
            expect(await lease?.values?.replace(VALUE_KEY, "next", { version: stored?.version })).toBeDefined();
          }
        },
      );
    }
  }

  for (const { adapter, isMissing, restore } of [...databases, ...registries]) {
    for (const fixture of WITH_WORKER_RECORDS.includes(adapter) ? fixturesOf(`${adapter}-workers`) : []) {
      it.skipIf(isMissing).concurrent(
        `that workers of ${fixture.commit} have written to ${adapter} keep their address listed when a new worker stops`,
        async ({ expect }) => {
          const { instance, service } = expectedOf(fixture).registry as RegistryRecords;
          const place = await restore(fixture);
          for (const name of [service, `${service}#workers`]) await place.moveExpiry?.(name);
          await using parts = openAdapter(today, adapter, place, service);
          expect(await parts.discovery?.lookup()).toEqual([instance]);
          const announcement = await (parts.discovery as unknown as Announcer).announce(workerOf(43));
          await announcement[Symbol.asyncDispose]();
          // In the databases, it is now a copy of the ready worker's record, which says that it is ready.
          expect(await parts.discovery?.lookup()).toMatchObject([instance]);
          expect((await parts.discovery?.lookup())?.map(isReady)).toEqual([true]);
        },
      );
    }
  }

  const consul = registries.find(({ adapter }) => adapter === "consul") as (typeof registries)[number];

  for (const fixture of fixturesOf("consul-catalog")) {
    it.skipIf(consul.isMissing).concurrent(
      `that a crashed instance of ${fixture.commit} has left in Consul's catalog are listed, until another instance removes them`,
      async ({ expect }) => {
        const { instance, service } = expectedOf(fixture).registry as RegistryRecords;
        const { options } = await consul.restore(fixture);
        await using discovery = consulDiscovery({ ...options, service, register: "catalog", checkIntervalMs: 500 });
        await expect.poll(() => discovery.lookup(), { timeout: IN_TIME_MS }).toEqual([instance]);
        const next = { host: "10.0.0.8", port: 7337, id: "node-2" };
        await using _ = await discovery.announce(next);
        await expect.poll(() => discovery.lookup(), { timeout: IN_TIME_MS }).toMatchObject([next]);
      },
    );
  }
});

describe("the records of actors", () => {
  beforeAll(() => setCalendar(READ_AT));

  for (const { adapter, isMissing, restore } of databases) {
    for (const fixture of fixturesOf(adapter)) {
      const { cluster, shop } = expectedOf(fixture);
      if (shop === undefined) continue;

      it.skipIf(isMissing).concurrent(
        `that ${fixture.commit} has written to ${adapter} open whole`,
        async ({ expect }) => {
          const { options } = await restore(fixture);
          await expectShop(expect, fixture, adapter, options);
          if (cluster === undefined) return;
          // A node that cannot read one of these records begins a new one.
          const { disputes, ids, secrets } = await readClusterRecords(today, adapter, options);
          expect(disputes).toBeGreaterThan(cluster.disputes);
          expect(ids).toEqual(expect.arrayContaining([...cluster.ids]));
          expect(secrets).toContain(cluster.secrets[0]);
        },
      );
    }
  }

  for (const fixture of fixturesOf("sqlite")) {
    const file = join(fixture.folder, "export.jsonl");
    if (!existsSync(file)) continue;

    it.concurrent(`that ${fixture.commit} has exported open whole after an import`, async ({
      expect,
      onTestFinished,
    }) => {
      const path = join(temporaryFolder("stored", onTestFinished), "orders.db");
      await rollcall(today, "store", "import", path, "--file", file, "--create");
      await expectShop(expect, fixture, "sqlite", { path });
    });
  }

  const postgres = databases.find(({ adapter }) => adapter === "postgres") as (typeof databases)[number];

  for (const schema of ["app", "public"]) {
    for (const fixture of fixturesOf(`postgres-in-${schema}`)) {
      it.skipIf(postgres.isMissing).concurrent(
        `that ${fixture.commit} has written to the schema ${schema}, with ?schema=app in its URL, stay in use`,
        async ({ expect }) => {
          const { url = "" } = (await postgres.restore(fixture)).options;
          await expectShop(expect, fixture, "postgres", {
            url: `${url}?schema=app`,
            // Tables outside the schema of the URL need the option.
            ...(schema !== "app" && { schema }),
          });
          const sql = "SELECT DISTINCT schemaname FROM pg_tables WHERE tablename LIKE 'rollcall%'";
          expect(await queryPostgres(url, sql)).toEqual([{ schemaname: schema }]);
        },
      );
    }
  }

  for (const fixture of fixturesOf("postgres")) {
    if (!textIn(fixture, "dump.sql").includes("COMMENT ON TABLE")) continue;

    it.skipIf(postgres.isMissing).concurrent(
      `in tables with the comments of ${fixture.commit} are refused to a URL that names another schema`,
      async ({ expect }) => {
        const { url = "" } = (await postgres.restore(fixture)).options;
        await using store = postgresStore({ url: `${url}?schema=preview`, timeoutMs: IN_TIME_MS });
        await expect(store.keys({ collection: "orders/box", from: "", limit: 1 })).rejects.toMatchObject({
          code: "MISCONFIGURED",
          message: expect.stringContaining('Set the option schema: "public"'),
        });
      },
    );
  }
});
