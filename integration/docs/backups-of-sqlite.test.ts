import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { sqliteStore } from "@rollcall/sqlite";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import type { NodeProcess } from "../harness/processes/node-process.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { follow } from "./support/backup-steps.ts";

const WRITER = join(import.meta.dirname, "../adapters/sqlite/programs/writer.ts");
/** With 2 KB each, a copy takes much longer than the pause between two commits. */
const CARTS = 20_000;

let folder: string;
let path: string;
beforeEach(() => {
  folder = temporaryFolder("sqlite", onTestFinished);
  path = join(folder, "data/shop.db");
});

async function storeCarts(count: number): Promise<void> {
  await using store = sqliteStore({ path, timeoutMs: 100_000 });
  const ids = Array.from({ length: count }, (_, at) => ({ collection: "shop/cart", key: `${at}` }));
  const records = await store.claim(ids);
  await store.commit(
    ids.map((id, at) => ({
      ...id,
      version: records[at]?.version ?? 0,
      state: id.key.padEnd(2_000),
      alarms: [],
      shard: 0,
    })),
  );
}

/** Starts a process that counts in one record without a pause. Resolves after its first write. */
async function startWriter(): Promise<NodeProcess> {
  const writer = startProgram(WRITER, { args: [path, "visits"] });
  await writer.nextLine();
  return writer;
}

const confirmedBy = ({ stdout }: NodeProcess) => Number(stdout.trim().split("\n").at(-1));

function contentOf(file: string) {
  using database = new DatabaseSync(file);
  const all = (sql: string) => database.prepare(sql).all();
  return {
    integrity: all("PRAGMA integrity_check"),
    states: all("SELECT collection, key, version, trim(state) AS state FROM rollcall_states ORDER BY 1, 2"),
    alarms: all("SELECT key, at FROM rollcall_alarms"),
  };
}

it("the backup of the guide ends under continuous writes, and has all that was confirmed before", async ({
  signal,
}) => {
  await storeCarts(CARTS);
  const writer = await startWriter();
  // The second backup replaces the first.
  await follow("Back up SQLite", { cwd: folder, signal });
  const before = confirmedBy(writer);
  await follow("Back up SQLite", { cwd: folder, signal });
  await expect.poll(() => confirmedBy(writer)).toBeGreaterThan(before);

  const { alarms, integrity, states } = contentOf(join(folder, "backup.db"));
  const count = Number(states.at(-1)?.state);
  expect([integrity, states.length]).toEqual([[{ integrity_check: "ok" }], CARTS + 1]);
  expect(count).toBeGreaterThanOrEqual(before);
  expect(alarms).toEqual([{ key: "visits", at: count }]);
});

it("the restore of the guide gives exactly the states of the backup after a process was killed", async ({ signal }) => {
  await storeCarts(200);
  const writer = await startWriter();
  await follow("Back up SQLite", { cwd: folder, signal });
  const backup = contentOf(join(folder, "backup.db"));
  const count = Number(backup.states.at(-1)?.state);
  await expect.poll(() => confirmedBy(writer)).toBeGreaterThan(count + 20);
  await writer.kill();
  expect(existsSync(`${path}-wal`)).toBe(true);

  await follow("Restore SQLite", { cwd: folder, signal });
  expect([path, join(folder, "backup.db")].map((file) => statSync(file).mode & 0o777)).toEqual([0o600, 0o600]);
  expect(contentOf(path)).toEqual(backup);
  expect(Number((await startWriter()).stdout.split("\n")[0])).toBe(count + 1);
});

it("the restore of the guide keeps the database and its log if the backup is missing", async ({ signal }) => {
  const writer = await startWriter();
  await writer.kill();
  await expect(follow("Restore SQLite", { cwd: folder, signal })).rejects.toThrow("backup.db");
  expect(Number(contentOf(path).states[0]?.state)).toBeGreaterThanOrEqual(confirmedBy(writer));
});
