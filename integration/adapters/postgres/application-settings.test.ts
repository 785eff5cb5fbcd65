import pg from "pg";
import { afterAll, describe, expect, it } from "vitest";
import { PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, discoveryWith, leaseWith, poolWith, SELF, storeWith, writesTo } from "./support.ts";

describe.skipIf(!postgres)("PostgreSQL with the settings of an application", async () => {
  if (!postgres) return;
  // Conflicts have to be retried: https://www.postgresql.org/docs/current/mvcc-serialization-failure-handling.html
  const server = await PostgresServer.start(postgres, { default_transaction_isolation: "serializable" });
  afterAll(() => server[Symbol.asyncDispose]());
  const url = server.url();

  it("gives a lease to one of several owners, without errors, if transactions are serializable", async () => {
    const leases = Array.from({ length: 6 }, () => leaseWith({ url }));
    await Promise.all(leases.map((lease) => lease.check?.()));
    for (let round = 0; round < 25; round++) {
      const held = await Promise.all(leases.map((lease, at) => lease.acquire(`key-${round}`, { owner: `node-${at}` })));
      expect(held.filter(Boolean)).toHaveLength(1);
    }
  });

  it("lists nodes and gives leases if the pool parses no values", async ({ onTestFinished }) => {
    const client = new pg.Pool({ connectionString: url, types: { getTypeParser: () => String } });
    onTestFinished(() => client.end());
    const discovery = discoveryWith({ pool: client });
    await discovery.announce(SELF);
    expect(await discovery.lookup()).toEqual([SELF]);
    expect((await leaseWith({ pool: client }).acquire("billing", { owner: "a" }))?.token).toBeGreaterThan(0);
  });

  it("leaves a shared client usable after the server has refused a parameter", async () => {
    const client = await clientOf(url);
    await expect(discoveryWith({ pool: client }).announce({ ...SELF, id: "zero\0" })).rejects.toThrow(/0x00/);
    expect((await client.query("SELECT 1 AS one")).rows).toEqual([{ one: 1 }]);
  });

  it.each(["pipeline mode", "no access to the protocol"])("stores with a pool that has %s", async (kind) => {
    // As the client of pg-native, this one gives the adapter no class for queries that it could use.
    const Client = Object.assign(class extends pg.Client {}, { Query: undefined });
    const pool = poolWith({ connectionString: url, ...(kind === "pipeline mode" ? { pipeline: true } : { Client }) });
    const store = storeWith({ pool });
    for (const state of ["first", kind]) await store.commit(await writesTo(store, [cart(1)], { state }));
    expect(await store.claim([cart(1)])).toMatchObject([{ state: kind }]);
  });

  // "Asynchronous Commit": a crash loses the last transactions. Another owner would then get a key that is held.
  it("commits leases synchronously if the application has turned that off", async () => {
    const options = { url: `${url}?options=${encodeURIComponent("-c synchronous_commit=off")}`, table: "hasty" };
    const lease = leaseWith({ ...options, ttlMs: 18_000, timeoutMs: 3_000 });
    await lease.check?.();
    const admin = await clientOf(url);
    await admin.query(`CREATE TABLE commits (level text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN INSERT INTO commits VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER note AFTER INSERT OR UPDATE ON hasty INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION note()`);
    const levels = async () => (await admin.query("SELECT level FROM commits")).rows.map(({ level }) => level);

    await lease.values?.replace("value", "first", { version: undefined });
    await lease.acquire("billing", { owner: "a" });
    // The third commit is a renewal.
    await expect.poll(async () => (await levels()).length, { timeout: 20_000 }).toBeGreaterThan(2);
    expect(new Set(await levels())).toEqual(new Set(["on"]));
  });

  it("leaves the commit of a transaction on a shared client synchronous", async () => {
    const client = await clientOf(url);
    const discovery = discoveryWith({ pool: client });
    await discovery.lookup();
    await client.query("BEGIN");
    await discovery.lookup();
    expect((await client.query("SHOW synchronous_commit")).rows).toEqual([{ synchronous_commit: "on" }]);
  });
});
