import { createLeaseTableSql, createStoreTablesSql, createTableSql } from "@rollcall/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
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

  it("keeps the rights on tables that exist, with one warning whose SQL closes them", async () => {
    const sql = createStoreTablesSql({ tablePrefix: "old" });
    await admin.query(`${sql} GRANT SELECT ON old_states TO anon; GRANT UPDATE ON old_alarms TO PUBLIC; ${sql}`);
    const warnings = async () => {
      const [store, warn] = [storeWith({ url, tablePrefix: "old" }), vi.fn()];
      await Promise.all([1, 2].map((key) => store.claim([cart(key)], { logger: { warn } })));
      return warn.mock.calls.map(([, message]) => /REVOKE.*/.exec(message)?.[0]);
    };
    const mend = 'REVOKE ALL ON "old_states" FROM anon; REVOKE ALL ON "old_alarms" FROM PUBLIC;';
    expect(await warnings()).toEqual([mend]);
    await admin.query(mend);
    expect(await warnings()).toEqual([]);
    await admin.query("GRANT ALL ON old_states TO anon; ALTER TABLE old_states ENABLE ROW LEVEL SECURITY");
    expect(await warnings()).toEqual([]);
    await admin.query("CREATE POLICY everyone ON old_states USING (true)");
    expect(await warnings()).toHaveLength(1);
  });

  it("causes one warning of the process for an open table of discovery or leases", async () => {
    await admin.query(`${createTableSql({ table: "open" })} ${createLeaseTableSql({ table: "open_lease" })}
      GRANT ALL ON open, open_lease TO visitor`);
    const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    const [discovery, lease] = [discoveryWith({ url, table: "open" }), leaseWith({ url, table: "open_lease" })];
    for (const _ of [1, 2]) await discovery.lookup().then(() => lease.check?.());
    expect(warn.mock.calls.map(([message]) => /ON "(.*)" FROM visitor/.exec(String(message))?.[1])).toEqual([
      "open",
      "open_lease",
    ]);
  });
});
