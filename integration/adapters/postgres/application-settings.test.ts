import pg from "pg";
import { afterAll, describe, expect, it } from "vitest";
import { PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { clientOf, discoveryWith, leaseWith, SELF } from "./support.ts";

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
    const discovery = discoveryWith({ client });
    await discovery.announce(SELF);
    expect(await discovery.lookup()).toEqual([SELF]);
    expect((await leaseWith({ client }).acquire("billing", { owner: "a" }))?.token).toBeGreaterThan(0);
  });

  it("leaves the commit of a transaction on a shared client synchronous", async () => {
    const client = await clientOf(url);
    const discovery = discoveryWith({ client });
    await discovery.lookup();
    await client.query("BEGIN");
    await discovery.lookup();
    expect((await client.query("SHOW synchronous_commit")).rows).toEqual([{ synchronous_commit: "on" }]);
  });
});
