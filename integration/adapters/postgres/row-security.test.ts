// Without a policy, no row is visible, and there is no error: https://www.postgresql.org/docs/current/ddl-rowsecurity.html

import { createLeaseTableSql, createTableSql } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { WITHOUT_POLLS } from "../../harness/registries/without-polls.ts";
import { postgres } from "./programs.ts";
import { discoveryWith, leaseWith, outcome, SELF, serverWithAdmin } from "./support.ts";

const REFUSED = expect.stringMatching(/^FORBIDDEN: .*row-level security.*CREATE POLICY/);

describe.skipIf(!postgres)("row security in PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  await admin.query("CREATE ROLE nodes; CREATE ROLE others; CREATE USER orders PASSWORD 'secret' IN ROLE nodes");
  const url = server.url({ name: "orders", secret: "secret" });
  let tables = 0;
  /** Creates a table with row security and these policies. */
  const secured = async (create: typeof createTableSql, policies: string[]) => {
    const table = `secured_${++tables}`;
    await admin.query(`${create({ table })} GRANT ALL ON ${table} TO orders; ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY;
      ${policies.map((policy, index) => `CREATE POLICY p${index} ON ${table} ${policy};`).join("")}`);
    return { url, table, schema: "public" };
  };
  const outcomes = async (policies: string[]) => {
    const discovery = discoveryWith(await secured(createTableSql, policies));
    const lease = leaseWith(await secured(createLeaseTableSql, policies));
    return {
      lookup: await outcome(discovery.lookup()),
      announce: await outcome(discovery.announce(SELF)),
      check: await outcome(lease.check?.()),
      acquire: await outcome(lease.acquire("billing", { owner: "a" })),
    };
  };

  it.each([
    [[]],
    [["TO others USING (true)"]],
    [["FOR INSERT WITH CHECK (true)"]],
    [["USING (service = current_setting('app.tenant', true))"]],
    [["USING (true)", "AS RESTRICTIVE USING (service <> 'orders')"]],
  ])("is named as the cause with the policies %j", async (policies) => {
    expect(await outcomes(policies)).toEqual({ lookup: REFUSED, announce: REFUSED, check: REFUSED, acquire: REFUSED });
  });

  it("is not blamed if a notification names a row that does not exist", async () => {
    const options = await secured(createTableSql, ["USING (host LIKE '10.%')"]);
    const insert = (port: number) =>
      admin.query(`INSERT INTO ${options.table} VALUES ('orders', '10.0.0.7', ${port}, NULL, NULL, 'infinity')`);
    await insert(1);
    const listings = discoveryWith({ ...options, ...WITHOUT_POLLS })
      .subscribe()
      [Symbol.asyncIterator]();
    await listings.next();
    // The read that follows LISTEN can find the first of these rows.
    for (const port of [2, 3, 4]) {
      await insert(port);
      await admin.query(`NOTIFY ${options.table}, 'orders 10.0.0.8:1'`);
      expect((await listings.next()).value).toHaveLength(port);
    }
  });

  it.each([
    [["TO orders USING (true)"]],
    [["TO nodes USING (service = 'orders')", "USING (false)"]],
    [["USING (service IN (SELECT rolname FROM pg_roles WHERE rolname = service))"]],
  ])("is no obstacle with the policies %j", async (policies) => {
    expect(Object.values(await outcomes(policies))).toEqual(["fine", "fine", "fine", "fine"]);
  });

  it("lets a user read that may not write", async () => {
    const discovery = discoveryWith(await secured(createTableSql, ["FOR SELECT USING (true)"]));
    const lease = leaseWith(await secured(createLeaseTableSql, ["FOR SELECT USING (true)"]));
    expect(await discovery.lookup()).toEqual([]);
    expect([await outcome(discovery.announce(SELF)), await outcome(lease.check?.())]).toEqual([REFUSED, REFUSED]);
  });

  it("with a policy for other columns fails an empty listing, but no write", async () => {
    const discovery = discoveryWith(await secured(createTableSql, ["USING (host LIKE '10.%')"]));
    expect(await outcome(discovery.lookup())).toEqual(REFUSED);
    await discovery.announce(SELF);
    expect(await discovery.lookup()).toMatchObject([SELF]);
  });

  it("lets a withdrawal delete the row if it forbids expired rows", async () => {
    const discovery = discoveryWith(await secured(createTableSql, ["USING (expires_at > now())"]));
    await (await discovery.announce(SELF))[Symbol.asyncDispose]();
    expect(await discovery.lookup()).toEqual([]);
  });

  it("is named as the cause if it keeps a withdrawal from changing and deleting the row", async () => {
    const options = await secured(createTableSql, ["USING (true)"]);
    const announcement = await discoveryWith(options).announce(SELF);
    await admin.query(`CREATE POLICY kept ON ${options.table} AS RESTRICTIVE FOR DELETE USING (false)`);
    await admin.query(`CREATE POLICY fixed ON ${options.table} AS RESTRICTIVE FOR UPDATE USING (false)`);
    expect(await outcome(Promise.resolve(announcement[Symbol.asyncDispose]()))).toMatch(/^FORBIDDEN: .*allows DELETE/);
  });
});
