import { faultProxy } from "@rollcall/conformance";
import { createLeaseTableSql, postgresLease } from "@rollcall/postgres";
import { describe, expect, it } from "vitest";
import { ADMIN } from "../../harness/servers/postgres.ts";
import { survivesForgottenConnections } from "../forgotten-connections.ts";
import { postgres } from "./programs.ts";
import { leaseWith, outcome, poolWith, serverWithAdmin } from "./support.ts";

describe.skipIf(!postgres)("with values in PostgreSQL", async () => {
  if (!postgres) return;
  const { server, admin } = await serverWithAdmin(postgres);
  await admin.query(createLeaseTableSql());

  it("the rights for leases suffice, and a row that a policy hides is an error", async () => {
    await admin.query("CREATE USER orders PASSWORD 'sesame'; GRANT SELECT, INSERT, UPDATE ON rollcall_lease TO orders");
    const { values } = leaseWith({ url: server.url({ name: "orders", secret: "sesame" }), createTable: false });
    const first = await values?.replace("key", "first", { version: undefined });
    const version = await values?.replace("key", "second", { version: first });
    expect(await values?.read("key")).toEqual({ value: "second", version });
    await admin.query("ALTER TABLE rollcall_lease ENABLE ROW LEVEL SECURITY");
    expect(await outcome(values?.read("key"))).toMatch(/row-level security/);
  });

  // "Hot Standby": all transactions of a replica are read-only, and cannot lock rows.
  it("a read-only server refuses to read", async () => {
    const url = `${server.url()}?options=${encodeURIComponent("-c default_transaction_read_only=on")}`;
    expect(await outcome(leaseWith({ url }).values?.read("missing"))).toMatch(/^UNAVAILABLE.*read-only/);
  });

  it("a read does not create a table that has vanished under the leases", async () => {
    const lease = leaseWith({ url: server.url(), table: "vanishing" });
    await lease.check?.();
    await admin.query("DROP TABLE vanishing");
    expect(await outcome(lease.values?.read("key"))).toMatch(/has vanished/);
  });

  it("connections that a router has forgotten cost only one request", () =>
    survivesForgottenConnections(server.port, (port) =>
      postgresLease({ service: "orders", url: server.url(ADMIN, port) }),
    ));

  it("connection attempts that never end neither block requests nor fill the application's pool", async () => {
    await using door = await faultProxy({ port: server.port });
    const pool = poolWith({ connectionString: server.url(ADMIN, door.port), max: 2 });
    const { values } = leaseWith({ pool, timeoutMs: 500 });
    door.stall();
    for (const _ of [1, 2, 3]) expect(await outcome(values?.read("key"))).toMatch(/^TIMED_OUT/);
    door.drop();
    await door.open();
    await expect.poll(() => outcome(values?.read("key")), { timeout: 15_000 }).toBe("fine");
  });
});
