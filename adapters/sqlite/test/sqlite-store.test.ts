import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Store } from "@rollcall/core/store";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { toError } from "../src/errors.js";
import { type SqliteStoreOptions, sqliteStore } from "../src/index.js";

const collection = "shop/cart";
const alice = { collection, key: "alice" };
const ALL = { collection, from: "", limit: 10 };
const MIB = 2 ** 20;

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "rollcall-sqlite-"));
  path = join(folder, "shop.db");
  onTestFinished(() => rmSync(folder, { recursive: true }));
});

function open(options: Partial<SqliteStoreOptions> = {}) {
  const store = sqliteStore({ path, timeoutMs: 60_000, ...options });
  onTestFinished(async () => store[Symbol.asyncDispose]());
  return store;
}

/** A connection of the application. */
function connect(): DatabaseSync {
  const database = new DatabaseSync(path);
  onTestFinished(() => database.close());
  return database;
}

async function put(store: Store, state: string, id = alice) {
  const [record] = await store.claim([id]);
  return store.commit([{ ...id, version: record?.version ?? 0, state, alarms: [], shard: 0 }]);
}

/** Leaves a closed database with one record. */
async function createFile(): Promise<void> {
  await using store = open();
  await put(store, "first");
}

const failure = (code: string, says: string) => ({ code, message: expect.stringContaining(says) });

describe("the file", () => {
  it("is created with its folder by the first request, and is the only one left after dispose", async () => {
    const store = open({ path: join(folder, "a/b/shop.db") });
    expect(readdirSync(folder)).toEqual([]);
    await put(store, "state");
    await store[Symbol.asyncDispose]();
    expect(readdirSync(join(folder, "a/b"))).toEqual(["shop.db"]);
  });

  it("of schema version 1 can be read and written", async () => {
    connect().exec(readFileSync(new URL("fixtures/schema-1.sql", import.meta.url), "utf8"));
    const store = open();
    expect(await store.keys(ALL)).toEqual(["alice", "注文🛒"]);
    expect(await store.due({ collection, shards: [1_023], until: 2e12, limit: 10 })).toEqual([
      { key: "注文🛒", at: 1_800_000_000_001 },
    ]);
    const state = '{"format":1,"migrations":0,"values":{"items":["tea"]}}';
    expect(await store.claim([alice, { collection, key: "gone" }])).toEqual([
      { version: 3, state, alarms: [{ name: "expire", at: 1_800_000_000_000 }] },
      { version: 4, state: null, alarms: [] },
    ]);
    expect(await put(store, "next")).toEqual(["ok"]);
  });

  it("can be read with the queries of the README, and keeps the tables of the application", async () => {
    const database = connect();
    database.exec("CREATE TABLE orders (id); INSERT INTO orders VALUES (1); PRAGMA user_version = 7");
    await put(open(), '{"values":{"count":2}}', { collection: "shop/counter", key: "visits" });
    const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
    const queries = [...(readme.match(/^SELECT .*/gm) ?? []), "SELECT * FROM orders, pragma_user_version"];
    const rows = queries.map((query) => database.prepare(query).all());
    expect(rows).toEqual([[{ key: "visits", count: 2 }], [], [{ id: 1, user_version: 7 }]]);
  });

  it("loses the row of a record with its last write, unless the record still has an alarm", async () => {
    const store = open();
    const bob = { collection, key: "bob" };
    await store.claim([alice, bob]);
    const last = { version: 1, shard: 0, isLast: true };
    const writes = [
      { ...alice, ...last, alarms: [] },
      { ...bob, ...last, alarms: [{ name: "expire", at: 1 }] },
    ];
    expect(await store.commit(writes)).toEqual(["ok", "ok"]);
    expect(connect().prepare("SELECT key FROM rollcall_states").all()).toEqual([{ key: "bob" }]);
  });

  it("has a write-ahead log that does not grow with the writes", async () => {
    const stores = [open(), open()];
    for (let round = 0; round < 16; round++) await put(stores[round % 2] as Store, `${round % 10}`.repeat(MIB));
    expect(statSync(`${path}-wal`).size).toBeLessThan(8 * MIB);
  });
});

describe.skipIf(process.platform === "win32")("a second copy of SQLite in the process", () => {
  function watchWarnings(): () => string[] {
    const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    onTestFinished(() => emit.mockRestore());
    return () => emit.mock.calls.map(([message, options]) => `${Object(options).code}: ${message}`);
  }

  /** Opens the shared memory of the database, as each copy does once. */
  function openAsAnotherCopy(): void {
    const descriptor = openSync(`${path}-shm`, "r");
    onTestFinished(() => closeSync(descriptor));
  }

  const warning = () => expect.stringMatching(`^ROLLCALL_SQLITE_SECOND_COPY: .*${path}.*a file of their own`);

  it("is reported by the first request, which succeeds", async () => {
    const warnings = watchWarnings();
    connect().exec("PRAGMA journal_mode = WAL; CREATE TABLE orders (id)");
    openAsAnotherCopy();
    expect(await put(open(), "state")).toEqual(["ok"]);
    expect(warnings()).toEqual([warning()]);
  });

  it("is reported if it opens the file after the store", async () => {
    const warnings = watchWarnings();
    const store = open();
    await put(store, "state");
    openAsAnotherCopy();
    await expect.poll(() => store.keys(ALL).then(warnings)).toEqual([warning()]);
  });

  it("is not confused with other stores, or with connections of node:sqlite", async () => {
    const warnings = watchWarnings();
    connect().exec("PRAGMA journal_mode = WAL; CREATE TABLE orders (id)");
    for (const store of [open(), open()]) await put(store, "state");
    expect(warnings()).toEqual([]);
  });
});

describe("while another connection has the write lock", () => {
  async function locked(options: Partial<SqliteStoreOptions> = {}) {
    await createFile();
    const database = connect();
    database.exec("BEGIN IMMEDIATE");
    return { database, store: open(options) };
  }

  it("reads succeed, and a write waits without blocking the event loop", async () => {
    const { database, store } = await locked();
    expect(await store.keys(ALL)).toEqual(["alice"]);
    const writing = put(store, "second");
    // Only this event loop can end the lock.
    expect(await Promise.race([writing, open().keys(ALL)])).toEqual(["alice"]);
    database.exec("COMMIT");
    expect(await writing).toEqual(["ok"]);
  });

  it("a write times out, and is not carried out later", async () => {
    const { database, store } = await locked({ timeoutMs: 300 });
    await expect(store.claim([alice])).rejects.toMatchObject({ code: "TIMED_OUT" });
    database.exec("COMMIT");
    await expect.poll(() => store.keys(ALL)).toEqual(["alice"]);
    expect(database.prepare("SELECT version FROM rollcall_states").all()).toEqual([{ version: 2 }]);
  });

  it("dispose does not wait for the lock", async () => {
    const { store } = await locked({ timeoutMs: 3_600_000 });
    await store.keys(ALL);
    const rejected = expect(store.claim([alice])).rejects.toMatchObject({ code: "DISPOSED" });
    await open().keys(ALL);
    await store[Symbol.asyncDispose]();
    await rejected;
  });
});

describe("an error", () => {
  it.each([":memory:", "file::memory:", "file:///data/shop.db", "sqlite://shop.db", "", undefined])(
    "refuses the path %j",
    (wrong) => {
      expect(() => sqliteStore({ path: wrong as string })).toThrow(
        expect.objectContaining(failure("INVALID_OPTION", "path")),
      );
    },
  );

  it("says that a file is no database, leaves it unchanged, and ends when the file is gone", async () => {
    const content = "This is not a database.\n".repeat(50);
    writeFileSync(path, content);
    const store = open();
    await expect(store.keys(ALL)).rejects.toMatchObject(failure("MISCONFIGURED", `${path} is not a SQLite database`));
    expect(readFileSync(path, "utf8")).toBe(content);
    rmSync(path);
    expect(await put(store, "state")).toEqual(["ok"]);
  });

  it("says that the path is a folder, or leads through a file", async () => {
    writeFileSync(path, "");
    for (const wrong of [folder, join(path, "inner.db"), join(path, "a/inner.db")]) {
      await expect(open({ path: wrong }).keys(ALL)).rejects.toMatchObject(failure("MISCONFIGURED", "must name a file"));
    }
  });

  it("says that the tables are of a later version, and leaves them unchanged", async () => {
    await createFile();
    const database = connect();
    database.exec("UPDATE rollcall_meta SET value = 2 WHERE name = 'schema'");
    await expect(open().claim([alice])).rejects.toMatchObject(failure("MISCONFIGURED", "have version 2"));
    expect(database.prepare("SELECT version FROM rollcall_states").all()).toEqual([{ version: 2 }]);
  });

  it("says that the file is read-only", async () => {
    await createFile();
    // Permissions do not stop root. SQLite does not write to a file with an unknown write version in its header.
    writeFileSync(path, readFileSync(path).fill(3, 18, 19));
    await expect(open().claim([alice])).rejects.toMatchObject(failure("FORBIDDEN", "is read-only"));
  });

  it("says that the file was deleted, instead of confirming a write to it", async () => {
    const store = open();
    await put(store, "first");
    for (const file of readdirSync(folder)) rmSync(join(folder, file));
    await expect(store.claim([alice])).rejects.toMatchObject(failure("UNAVAILABLE", "was deleted or moved"));
    expect(existsSync(path)).toBe(false);
  });

  it("in the middle of a commit undoes all of it", async () => {
    const store = open();
    await store.claim([alice]);
    connect().exec("CREATE TRIGGER refuse BEFORE UPDATE ON rollcall_states BEGIN SELECT RAISE(FAIL, 'refused'); END");
    const write = { ...alice, version: 1, state: "state", alarms: [{ name: "expire", at: 1 }], shard: 0 };
    await expect(store.commit([write])).rejects.toMatchObject(failure("UNAVAILABLE", "refused"));
    expect(await store.keys(ALL)).toEqual([]);
  });

  it.each([
    [{ errcode: 13 }, "UNAVAILABLE", "is full"],
    [{ errcode: 778 }, "UNAVAILABLE", "Check the disk"],
    [{ errcode: 261 }, "TIMED_OUT", "paused process"],
    [{ errcode: 11 }, "MISCONFIGURED", "delete its -wal and -shm files, and restore"],
    [{ code: "EACCES" }, "FORBIDDEN", "is read-only"],
    [{ code: "NO_SQLITE" }, "MISCONFIGURED", "lacks node:sqlite"],
  ])("explains %j", (problem, code, says) => {
    expect(toError("sqlite", path, { ...problem, message: "" })).toMatchObject(failure(code, says));
  });
});
