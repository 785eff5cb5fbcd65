import { createLeaseTableSql, createStoreTablesSql, createTableSql } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { warningsOf } from "../../../packages/core/test/support/url-forms.ts";
import { postgres } from "./programs.ts";
import {
  cart,
  clientOf,
  discoveryWith,
  leaseWith,
  outcome,
  SELF,
  serverWithAdmin,
  storeWith,
  writesTo,
} from "./support.ts";

describe.skipIf(!postgres)("the data of users in PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres, { shared_preload_libraries: "pg_stat_statements" });
  const url = server.url();
  // As in https://docs.postgrest.org/en/stable/references/auth.html
  await admin.query(`CREATE EXTENSION pg_stat_statements; CREATE ROLE anon; CREATE ROLE visitor; CREATE ROLE orders;
    CREATE ROLE authenticator NOINHERIT IN ROLE anon, visitor;
    ALTER DEFAULT PRIVILEGES GRANT ALL ON TABLES TO PUBLIC, anon, visitor, orders`);
  const readers = async (table: string) => {
    const text =
      "SELECT role FROM unnest('{anon,visitor,orders}'::text[]) AS role WHERE has_table_privilege(role, $1, 'SELECT')";
    return (await admin.query(text, [table])).rows.map(({ role }) => role);
  };

  it("is in no statement, and does not reach the log after a lock timeout", async () => {
    const store = storeWith({ url, timeoutMs: 3_000 });
    const use = async (round: number) => {
      const secret = `private-${round}`;
      const ids = Array.from({ length: 1 + (round % 3) }, (_, at) => cart(`${secret}-${at}`));
      for (const change of [
        {},
        { alarms: [{ name: secret, at: round }] },
        { alarms: [{ name: secret, at: null }], isLast: true },
      ]) {
        await store.commit(await writesTo(store, ids, { state: secret, ...change }));
      }
      await Promise.all([
        store.peek?.(ids),
        store.read?.(ids),
        store.keys({ collection: secret, from: secret, limit: 1 }),
      ]);
      await store.due({ collection: secret, shards: [round], until: round, after: { key: secret, at: 0 }, limit: 1 });
      const [discovery, lease] = [discoveryWith({ url, service: secret }), leaseWith({ url, service: secret })];
      await (await discovery.announce({ ...SELF, id: secret, metadata: { secret } }))[Symbol.asyncDispose]();
      await discovery.lookup();
      await (await lease.acquire(secret, { owner: secret }))?.release();
    };
    const statements = async () => (await admin.query("SELECT query FROM pg_stat_statements")).rows;
    await statements();
    for (const round of [0, 1, 2]) await use(round);
    const before = await statements();
    for (const round of [3, 4, 5]) await use(round);
    expect((await statements()).length - before.length).toBeLessThan(3);
    expect(JSON.stringify(before)).not.toContain("private-");

    const writes = await writesTo(store, [cart("private-key")], { state: "private-state" });
    const options = { url, service: "private-service", timeoutMs: 500 };
    const [discovery, lease] = [discoveryWith(options), leaseWith(options)];
    const locker = await clientOf(url);
    await locker.query("BEGIN; LOCK rollcall, rollcall_lease; SELECT FROM rollcall_states FOR UPDATE");
    const requests = [store.commit(writes), store.claim(writes), discovery.lookup(), lease.check?.()];
    expect(await Promise.all(requests.map(outcome))).not.toContain("fine");
    const log = () => server.log();
    await expect.poll(log).toMatch(/lock timeout/);
    expect(await log()).not.toContain("private-");
  });

  it("is in new tables that anonymous roles cannot use, while other roles keep their rights", async () => {
    await storeWith({ url, tablePrefix: "new" }).claim([cart(1)]);
    await discoveryWith({ url, table: "new" }).lookup();
    await leaseWith({ url, table: "new_lease" }).check?.();
    await admin.query(createTableSql({ table: "$sql$'" }));
    for (const table of ["new", "new_lease", "new_states", "new_alarms", `"$sql$'"`]) {
      expect(await readers(table)).toEqual(["orders"]);
    }
  });

  const remedyIn = (message: string) => /^MISCONFIGURED: .* run: (.*)\.$/.exec(message)?.[1];

  it("is not written to an open table of the store, until the SQL of the error has closed it", async () => {
    const sql = createStoreTablesSql({ tablePrefix: "old" });
    await admin.query(`${sql} GRANT SELECT ON old_states TO anon; GRANT UPDATE ON old_alarms TO PUBLIC; ${sql}`);
    const claim = (store = storeWith({ url, tablePrefix: "old" })) => outcome(store.claim([cart(1)]));
    const running = storeWith({ url, tablePrefix: "old" });
    const remedy = 'REVOKE ALL ON "old_states" FROM anon; REVOKE ALL ON "old_alarms" FROM PUBLIC';
    expect(remedyIn(await claim(running))).toBe(remedy);
    expect((await admin.query("SELECT FROM old_states")).rowCount).toBe(0);
    await admin.query(remedy);
    expect(await claim(running)).toBe("fine");
    await admin.query("GRANT ALL ON old_states TO anon; ALTER TABLE old_states ENABLE ROW LEVEL SECURITY");
    expect(await claim()).toBe("fine");
    await admin.query("CREATE POLICY everyone ON old_states USING (true)");
    expect([remedyIn(await claim()), await claim(running)]).toEqual(['REVOKE ALL ON "old_states" FROM anon', "fine"]);
  });

  it("is not written to an open table of leases, whose error also closes the tables of the store", async () => {
    const options = { url, schema: "restored" };
    await admin.query(`CREATE SCHEMA restored; ${createLeaseTableSql(options)} ${createStoreTablesSql(options)}
      GRANT SELECT ON ALL TABLES IN SCHEMA restored TO PUBLIC`);
    const lease = leaseWith(options);
    const write = () => outcome(lease.values?.replace("cluster", "secret", { version: undefined }));
    const refusal = await write();
    expect((await admin.query("SELECT FROM restored.rollcall_lease")).rowCount).toBe(0);
    await admin.query(remedyIn(refusal) ?? "");
    expect([await write(), await outcome(storeWith(options).claim([cart(1)]))]).toEqual(["fine", "fine"]);
  });

  it("causes one warning of the process for an open listing, which stays in use", async () => {
    await admin.query(`${createTableSql({ table: "open" })} GRANT ALL ON open TO visitor`);
    const discovery = discoveryWith({ url, table: "open" });
    const warnings = await warningsOf(() => discovery.lookup().then(() => discovery.lookup()));
    expect(warnings).toEqual([expect.stringMatching(/^ROLLCALL_POSTGRES_OPEN_TABLE: .*ON "open" FROM visitor;$/)]);
  });
});
