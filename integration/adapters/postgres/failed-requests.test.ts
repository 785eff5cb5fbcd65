// The server runs the later messages of a request even if an earlier one has failed:
// https://www.postgresql.org/docs/current/protocol-flow.html

import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { postgres } from "./programs.ts";
import { cart, clientOf, discoveryWith, outcome, poolWith, serverWithAdmin, storeWith, writesTo } from "./support.ts";

describe.skipIf(!postgres)("a request to PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  const url = server.url();

  it("changes nothing if its BEGIN fails", async () => {
    const store = storeWith({ pool: poolWith({ connectionString: url, max: 1 }) });
    const query = vi.spyOn(pg.Connection.prototype, "query");
    onTestFinished(() => query.mockRestore());
    for (const ids of [[cart(1)], [cart(1), cart(2)]]) {
      await store.commit(await writesTo(store, ids, { state: "old" }));
      const writes = await writesTo(store, ids, { state: "new" });
      query.mockImplementationOnce(function (this: pg.Connection) {
        this.query("SELECT pg_cancel_backend(pg_backend_pid()), pg_sleep(60)");
      });
      expect(await outcome(store.commit(writes))).not.toBe("fine");
      expect(await store.commit(writes)).toEqual(ids.map(() => "ok"));
    }
  });

  it("leaves the client of the application outside a transaction after an error", async () => {
    const client = await clientOf(url);
    expect(await outcome(discoveryWith({ pool: client, table: "none", createTable: false }).lookup())).toMatch(
      /^MISCONF/,
    );
    expect(await outcome(client.query("SAVEPOINT outside"))).toMatch(/^25P01/);
  });

  it("does not commit a transaction of the application", async () => {
    await discoveryWith({ url }).lookup();
    const client = await clientOf(url);
    await client.query("BEGIN; CREATE TABLE uncommitted ()");
    expect(await discoveryWith({ pool: client }).lookup()).toEqual([]);
    expect(await outcome(admin.query("TABLE uncommitted"))).toMatch(/^42P01/);
  });
});
