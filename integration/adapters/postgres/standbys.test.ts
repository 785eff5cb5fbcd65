// A cancelled wait ends with success and a warning that has no code of its own: SyncRepWaitForLSN in PostgreSQL's
// syncrep.c. Only a transaction that has written to the WAL waits: RecordTransactionCommit in xact.c.

import { createLeaseTableSql, createStoreTablesSql } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { postgres } from "./programs.ts";
import { cart, clientOf, leaseWith, outcome, poolWith, serverWithAdmin, storeWith } from "./support.ts";

const CANCELLED = /^UNAVAILABLE.*wait for a synchronous standby was cancelled/;

describe.skipIf(!postgres)("with a synchronous standby that is unavailable", async () => {
  if (!postgres) return;
  const settings = { synchronous_standby_names: "away", synchronous_commit: "local", client_min_messages: "error" };
  const { server, admin } = await serverWithAdmin(postgres, settings);
  await admin.query(`${createStoreTablesSql()} ${createLeaseTableSql()}`);
  const urlWith = (level: string) => `${server.url()}?options=${encodeURIComponent(`-c synchronous_commit=${level}`)}`;
  const cancel = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
  const cancelled = async (request: Promise<unknown> | undefined) => {
    const result = outcome(request);
    await expect.poll(async () => (await admin.query(cancel)).rowCount).toBe(1);
    return result;
  };
  const writeTo = async (key: string) => {
    await admin.query("INSERT INTO rollcall_states VALUES ('shop/cart', $1, 1)", [key]);
    return { ...cart(key), version: 1, state: "unreplicated", alarms: [], shard: 0 };
  };

  it.each(["url", "pool"])(
    "a store with %s neither confirms nor loads a commit whose wait is cancelled",
    async (kind) => {
      const url = server.url();
      const store = storeWith(kind === "url" ? { url } : { pool: poolWith({ connectionString: url }) });
      expect(await cancelled(store.commit([await writeTo(kind)]))).toMatch(CANCELLED);
      expect(await cancelled(store.read?.([cart(kind)]))).toMatch(CANCELLED);
      expect(await cancelled(store.claim([cart(kind)]))).toMatch(CANCELLED);
    },
  );

  it.each(["url", "client"])("a lease with %s gives no key if the wait is cancelled", async (kind) => {
    const url = server.url();
    const lease = leaseWith(kind === "url" ? { url } : { pool: await clientOf(url) });
    expect(await cancelled(lease.acquire(kind, { owner: "a" }))).toMatch(CANCELLED);
    // The lease gives the key back.
    await cancelled(undefined);
  });

  it("a value whose wait is cancelled is neither confirmed nor read", async () => {
    const { values } = leaseWith({ url: server.url() });
    expect(await cancelled(values?.replace("value", "unreplicated", { version: undefined }))).toMatch(CANCELLED);
    expect(await cancelled(values?.read("value"))).toMatch(CANCELLED);
  });

  it("a store keeps remote_apply", async () => {
    await admin.query(`CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN NEW.state = current_setting('synchronous_commit'); RETURN NEW; END $$;
      CREATE TRIGGER note BEFORE UPDATE ON rollcall_states FOR EACH ROW EXECUTE FUNCTION note()`);
    const store = storeWith({ url: urlWith("remote_apply") });
    await cancelled(store.commit([await writeTo("strict")]));
    await expect.poll(() => store.peek?.([cart("strict")])).toEqual(["remote_apply"]);
  });
});
