import { mkdtempSync, readdirSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { storeConformance } from "@rollcall/conformance";
import { runner } from "../../../packages/conformance/test/support/vitest-runner.js";
import { sqliteStore } from "../src/index.js";

storeConformance(runner, {
  name: "sqlite",
  without: {
    door: "there is no connection",
    restart: "there is no server; integration/adapters/sqlite kills processes",
    log: "there is no server",
    withoutDurability: "there is no standby",
    ...(process.platform === "win32" && { isPublic: "Windows has no modes" }),
  },
  open() {
    const folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
    const path = join(folder, "store.db");
    const run = (sql: string) => {
      const database = new DatabaseSync(path);
      database.exec(`PRAGMA busy_timeout = 60000; BEGIN IMMEDIATE; ${sql}; COMMIT`);
      database.close();
    };
    const forTables = (sql: (table: string) => string) =>
      run(["rollcall_meta", "rollcall_states", "rollcall_alarms"].map(sql).join("; "));
    return {
      create: () => ({ store: sqliteStore({ path, timeoutMs: 60_000 }) }),
      refuse: (state) => run(`ALTER TABLE rollcall_states ADD COLUMN rule INTEGER CHECK (state <> '${state}')`),
      vanish: () => forTables((table) => `DROP TABLE ${table}`),
      backUp() {
        forTables((table) => `CREATE TABLE old_${table} AS SELECT * FROM ${table}`);
        return () => forTables((table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM old_${table}`);
      },
      isPublic: () => readdirSync(folder).some((file) => (statSync(join(folder, file)).mode & 0o077) !== 0),
      dispose: () => rmSync(folder, { recursive: true }),
    };
  },
  settleMs: 70_000,
});
