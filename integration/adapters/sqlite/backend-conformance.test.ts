import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { discoveryConformance, leaseConformance, type PassOptions } from "@rollcall/conformance";
import type { ServiceInstance } from "@rollcall/core";
import type { OpenBackend } from "@rollcall/core/backend";
import type { Lease } from "@rollcall/core/lease";
import { sqliteBackend } from "@rollcall/sqlite";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.ts";

/** A file with its tables. Each part that the suite disposes also closes its thread. */
async function file() {
  const folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
  const path = join(folder, "shop.db");
  const open = <Part extends Partial<AsyncDisposable>>(
    partOf: (backend: OpenBackend) => Part,
    pass: PassOptions = (options) => options,
  ): Part => {
    const backend = sqliteBackend(pass({ path })).open({ system: "orders" });
    return Object.create(partOf(backend), { [Symbol.asyncDispose]: { value: () => backend[Symbol.asyncDispose]() } });
  };
  const first = open(({ discovery }) => discovery);
  await first.lookup().finally(() => first[Symbol.asyncDispose]?.());
  const run = (sql: string, ...values: string[]) => {
    const database = new DatabaseSync(path);
    database.exec("PRAGMA busy_timeout = 60000");
    database.prepare(sql).run(...values);
    database.close();
  };
  return { open, run, dispose: () => rmSync(folder, { recursive: true }) };
}

const NO_SERVER = "there is no server";
const addressOf = ({ host, port }: ServiceInstance) => `${host} ${port}`;

discoveryConformance(runner, {
  name: "sqlite",
  has: ["idle", "options", "readiness", "replacement", "removals"],
  quietMs: 1_100,
  settleMs: 15_000,
  without: {
    stall: NO_SERVER,
    door: NO_SERVER,
    credentials: NO_SERVER,
    wipe: NO_SERVER,
    quietWatch: "the adapter only polls",
    unknownService: "a service without rows has no instances",
    order: "rows have no order",
  },
  async open() {
    const { dispose, open, run } = await file();
    const put = (address: string, instance: object) =>
      run("REPLACE INTO rollcall_instances VALUES ('orders', ?, ?, 9000000000000)", address, JSON.stringify(instance));
    const remove = (instance: ServiceInstance) =>
      run("DELETE FROM rollcall_instances WHERE address = ?", addressOf(instance));
    return {
      create: (pass) => open(({ discovery }) => discovery, pass),
      add: (instance) => put(addressOf(instance), instance),
      addDuplicate: (instance) => put(`again ${addressOf(instance)}`, instance),
      addMalformed: () => put("malformed", { host: "no port" }),
      remove,
      forget: () => run("DELETE FROM rollcall_instances"),
      makeUnavailable: () => run("ALTER TABLE rollcall_states RENAME TO away"),
      restore: () => run("ALTER TABLE away RENAME TO rollcall_states"),
      dispose,
    };
  },
});

leaseConformance(runner, {
  name: "sqlite",
  without: { door: NO_SERVER, restart: NO_SERVER, rights: NO_SERVER, check: "the file needs no rights of its own" },
  async open() {
    const { dispose, open, run } = await file();
    return {
      create: (pass) => ({ lease: open(({ lease }) => lease as Lease, pass) }),
      forget: (key) => run("DELETE FROM rollcall_leases WHERE key = ?", key),
      dispose,
    };
  },
});
