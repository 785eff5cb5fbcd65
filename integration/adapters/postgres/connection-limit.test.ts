import type { Store } from "@rollcall/core/store";
import { createLeaseTableSql, createStoreTablesSql, createTableSql, postgresBackend } from "@rollcall/postgres";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { ADMIN } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, distant, outcome, SELF, serverWithAdmin, writesTo } from "./support.ts";

describe.skipIf(!postgres)("postgresBackend", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  await admin.query(`${createTableSql()} ${createLeaseTableSql()} ${createStoreTablesSql()}
    ALTER TABLE rollcall_states ADD CHECK (state <> 'bad')`);
  const sessions = async (condition: string) =>
    (await admin.query(`SELECT FROM pg_stat_activity WHERE ${condition}`)).rowCount;
  const carts = [1, 2, 3, 4, 5].map(cart);

  function open(system: string, query: string, port = server.port) {
    const url = `${server.url(ADMIN, port)}?sslmode=disable&application_name=${system}&${query}`;
    const parts = postgresBackend({ url, timeoutMs: 60_000 }).open({ system });
    onTestFinished(async () => await parts[Symbol.asyncDispose]());
    return { ...parts, store: parts.store as Store };
  }

  it.each([
    { query: "", limit: 4, warnings: 0 },
    { query: "connection_limit=5", limit: 5, warnings: 0 },
    { query: "connection_limit=1", limit: 3, warnings: 1 },
  ])(
    "has at most $limit connections with the query '$query', and renews while commits wait",
    async ({ limit, query, warnings }) => {
      using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
      const { discovery, lease, store } = open(`limit${limit}`, query);
      expect(warn).toHaveBeenCalledTimes(warnings);
      const own = `application_name = 'limit${limit}'`;
      await discovery.subscribe()[Symbol.asyncIterator]().next();
      await expect.poll(() => sessions(`${own} AND query LIKE 'LISTEN%'`)).toBe(1);
      const writes = await writesTo(store, [...carts, { collection: "shop/$/slots", key: "1" }], { state: "" });
      const locker = await clientOf(server.url());
      await locker.query("BEGIN; SELECT FROM rollcall_states WHERE key <> 'node' FOR UPDATE");
      const commits = Promise.all(writes.map((write) => store.commit([write])));
      await expect.poll(() => sessions(`${own} AND wait_event_type = 'Lock'`)).toBeGreaterThan(0);

      await store.commit(await writesTo(store, [{ collection: "shop/$/tenures", key: "node" }], { state: "" }));
      await lease?.acquire("key", { owner: SELF.id });
      await lease?.values?.read("shop/$cluster");
      await discovery.lookup();
      expect(await sessions(own)).toBeLessThanOrEqual(limit);
      await locker.query("COMMIT");
      expect((await commits).flat()).toEqual(writes.map(() => "ok"));
    },
  );

  async function far(system: string) {
    const proxy = await distant(server.port, 40);
    const { discovery, store } = open(system, "connection_limit=3", proxy.port);
    // At this distance, requests share a connection only when all are open.
    await Promise.all([discovery.lookup(), store.claim(carts)]);
    return { proxy, store, writes: await writesTo(store, carts, { state: system }) };
  }

  it("sends several requests on one connection to a distant server, and a rejected one fails no other", async () => {
    const { proxy, store, writes } = await far("rejected");
    const results = writes.map((write, at) =>
      store.commit([at === 1 ? { ...write, state: "bad" } : write]).then(String, ({ isRejected }) => isRejected),
    );
    expect(await Promise.all(results)).toEqual(["ok", true, "ok", "ok", "ok"]);
    expect(proxy.mostInFlight).toBeGreaterThan(1);
  });

  it("keeps the other requests of a connection if one is given up, and repeats them if it is closed", async () => {
    const { store, writes } = await far("closed");
    const locker = await clientOf(server.url());
    await locker.query("BEGIN; SELECT FROM rollcall_states FOR UPDATE");
    const abort = new AbortController();
    const givenUp = outcome(store.commit(writes.slice(0, 1), { signal: abort.signal }));
    const others = Promise.all(writes.slice(1).map((write) => store.commit([write])));
    await expect.poll(() => sessions("wait_event_type = 'Lock'")).toBe(1);
    abort.abort();
    expect(await givenUp).not.toBe("fine");
    await admin.query("SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE wait_event_type = 'Lock'");
    await locker.query("COMMIT");
    expect((await others).flat()).toEqual(["ok", "ok", "ok", "ok"]);
  });
});
