import {
  chmodSync,
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Store } from "@rollcall/core/store";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { toError } from "../src/failures.js";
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

const above = (least: number) => expect.toSatisfy((version: number) => version > least);
const versionsIn = (database: DatabaseSync) => database.prepare("SELECT version FROM rollcall_states").all();

/** Gives all records a version that the test knows. */
function setVersions(version: number): void {
  const database = new DatabaseSync(path);
  database.exec(`PRAGMA busy_timeout = 10000; UPDATE rollcall_states SET version = ${version}`);
  database.close();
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

function watchWarnings(): () => string[] {
  const emit = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => emit.mockRestore());
  return () => emit.mock.calls.map(([message, options]) => `${Object(options).code}: ${message}`);
}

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
      { version: above(2), state, alarms: [{ name: "expire", at: 1_800_000_000_000 }] },
      { version: above(3), state: null, alarms: [] },
    ]);
    expect(await put(store, "next")).toEqual(["ok"]);
  });

  it("can be read with the queries of the reference, and keeps the tables of the application", async () => {
    const database = connect();
    database.exec("CREATE TABLE orders (id); INSERT INTO orders VALUES (1); PRAGMA user_version = 7");
    await put(open(), '{"values":{"count":2}}', { collection: "shop/counter", key: "visits" });
    const page = readFileSync(new URL("../../../adapters/sqlite/README.md", import.meta.url), "utf8");
    const queries = [...(page.match(/^SELECT .*/gm) ?? []), "SELECT * FROM orders, pragma_user_version"];
    const rows = queries.map((query) => database.prepare(query).all());
    expect(rows).toEqual([[{ key: "visits", count: 2 }], [], [{ id: 1, user_version: 7 }]]);
  });

  it("loses the row of a record with its last write, unless the record still has an alarm", async () => {
    const store = open();
    const bob = { collection, key: "bob" };
    await store.claim([alice, bob]);
    setVersions(1);
    const last = { version: 1, shard: 0, isLast: true };
    const writes = [
      { ...alice, ...last, alarms: [] },
      { ...bob, ...last, alarms: [{ name: "expire", at: 1 }] },
    ];
    expect(await store.commit(writes)).toEqual(["ok", "ok"]);
    expect(connect().prepare("SELECT key FROM rollcall_states").all()).toEqual([{ key: "bob" }]);
  });

  it("fences a write from before its records were replaced by those of another file", async () => {
    const [store, other] = [open(), join(folder, "production.db")];
    await put(open({ path: other }), "production");
    await put(store, "staging");
    const version = Number(versionsIn(connect())[0]?.version);
    connect().exec(`ATTACH '${other}' AS other; REPLACE INTO rollcall_states SELECT * FROM other.rollcall_states`);
    expect(await store.commit([{ ...alice, version, state: "stale", alarms: [], shard: 0 }])).toEqual(["fenced"]);
  });

  it("has a write-ahead log that does not grow with the writes", async () => {
    const stores = [open(), open()];
    for (let round = 0; round < 16; round++) await put(stores[round % 2] as Store, `${round % 10}`.repeat(MIB));
    expect(statSync(`${path}-wal`).size).toBeLessThan(8 * MIB);
  });
});

describe.skipIf(process.platform === "win32")("a second copy of SQLite in the process", () => {
  /** Opens the shared memory of the database, as each copy does once. @returns a function that closes it */
  function openAsAnotherCopy(): () => void {
    const open = new Set([openSync(`${path}-shm`, "r")]);
    const close = () => {
      for (const descriptor of open) closeSync(descriptor);
      open.clear();
    };
    onTestFinished(close);
    return close;
  }

  const refusal = { ...failure("MISCONFIGURED", "a file of their own"), retryable: true };

  it("stops the first write but no read, and writes go on when it has closed the file", async () => {
    await createFile();
    connect().exec("SELECT 1 FROM rollcall_meta");
    const [close, store] = [openAsAnotherCopy(), open()];
    await expect(put(store, "second")).rejects.toMatchObject(refusal);
    expect(await store.read?.([alice])).toMatchObject([{ state: "first" }]);
    close();
    expect(await put(store, "third")).toEqual(["ok"]);
  });

  it("stops writes if it opens the file after the store", async () => {
    const store = open();
    await put(store, "state");
    openAsAnotherCopy();
    await expect.poll(() => put(store, "state").catch(Object), { timeout: 30_000 }).toMatchObject(refusal);
  });

  it("only delays a write if it closes the file soon, as a backup does", async () => {
    await createFile();
    const store = open();
    // A read starts the thread, and does not search. So the write finds the copy.
    await store.keys(ALL);
    const backup = setTimeout(openAsAnotherCopy(), 200);
    onTestFinished(() => clearTimeout(backup));
    expect(await put(store, "second")).toEqual(["ok"]);
  });

  it("is not confused with other stores, or with connections of node:sqlite", async () => {
    connect().exec("PRAGMA journal_mode = WAL; CREATE TABLE orders (id)");
    for (const store of [open(), open()]) expect(await put(store, "state")).toEqual(["ok"]);
  });
});

describe.skipIf(process.platform === "win32")("the mode of the file", () => {
  const modes = () => readdirSync(folder).map((file) => statSync(join(folder, file)).mode & 0o777);

  it("is private, also for the log and the shared memory", async () => {
    await Promise.all([open().keys(ALL), open().keys(ALL)]);
    expect(modes()).toEqual([0o600, 0o600, 0o600]);
  });

  it.each([
    [0o660, []],
    [0o666, [expect.stringMatching(/^ROLLCALL_SQLITE_OPEN_FILE: .*shop\.db/)]],
  ])("stays %d if the file exists, with a warning if all users may write", async (mode, expected) => {
    const warnings = watchWarnings();
    writeFileSync(path, "");
    chmodSync(path, mode);
    await put(open(), "state");
    expect(modes()).toEqual([mode, mode, mode]);
    expect(warnings()).toEqual(expected);
  });
});

describe("under a running store", () => {
  async function expectRefusal(store: Store, says: string): Promise<void> {
    const write = { ...alice, version: 2, state: "lost", alarms: [], shard: 0 };
    for (const request of [store.commit([write]), store.claim([alice]), store.keys(ALL), store.commit([write])].map(
      (each) => each.catch((error) => error),
    )) {
      const error = await request;
      expect(error).toMatchObject(failure("MISCONFIGURED", says));
      expect(error).toMatchObject({ message: expect.stringContaining(path) });
      expect(error).not.toHaveProperty("isRejected");
    }
  }

  async function running(): Promise<Store> {
    const store = open();
    await put(store, "first");
    setVersions(2);
    return store;
  }

  describe.skipIf(process.platform === "win32")("a file", () => {
    it("that is deleted is refused, and not created again", async () => {
      const store = await running();
      for (const file of readdirSync(folder)) rmSync(join(folder, file));
      await expectRefusal(store, "was deleted or moved");
      expect(readdirSync(folder)).toEqual([]);
    });

    it("that another store creates in its place is refused", async () => {
      const store = await running();
      for (const file of readdirSync(folder)) rmSync(join(folder, file));
      await running();
      await expectRefusal(store, "was replaced");
    });

    it.each([[[""]], [["-wal"]], [["-shm"]], [["", "-wal", "-shm"]]])(
      "%j that is moved is refused until it returns",
      async (endings) => {
        const store = await running();
        for (const ending of endings) renameSync(path + ending, `${path}.away${ending}`);
        await expectRefusal(store, "was deleted or moved");
        for (const ending of endings) renameSync(`${path}.away${ending}`, path + ending);
        expect(await store.claim([alice])).toEqual([{ version: above(2), state: "first", alarms: [] }]);
      },
    );

    it("that is deleted after an error has closed it is not created again", async () => {
      const store = await running();
      const database = new DatabaseSync(path);
      database.exec("DROP TABLE rollcall_meta");
      database.close();
      await expectRefusal(store, "was dropped");
      for (const file of readdirSync(folder)) rmSync(join(folder, file));
      await expectRefusal(store, "was deleted or moved");
      expect(readdirSync(folder)).toEqual([]);
    });
  });

  it.each([[["meta"]], [["states"]], [["alarms"]], [["meta", "states", "alarms"]]])(
    "the tables %j are refused while they have other names",
    async (tables) => {
      const store = await running();
      const database = connect();
      for (const table of tables) database.exec(`ALTER TABLE rollcall_${table} RENAME TO old_${table}`);
      await expectRefusal(store, "was dropped or renamed");
      for (const table of tables) database.exec(`ALTER TABLE old_${table} RENAME TO rollcall_${table}`);
      expect(await store.claim([alice])).toEqual([{ version: above(2), state: "first", alarms: [] }]);
    },
  );
});

describe("a record", () => {
  const bob = { collection, key: "bob" };
  const trigger = (action: string) =>
    `CREATE TRIGGER rule AFTER UPDATE ON rollcall_states WHEN new.state = 'bad' BEGIN ${action}; END`;
  const writes = [
    { ...alice, version: 1, state: "{}", alarms: [{ name: "expire", at: 1 }], shard: 0 },
    { ...bob, version: 1, state: "bad", alarms: [{ name: "expire", at: 1 }], shard: 0 },
  ];

  async function withRule(rule: string): Promise<Store> {
    const store = open();
    await store.claim([alice, bob]);
    setVersions(1);
    connect().exec(rule);
    return store;
  }

  it.each([
    ["a unique index of states", "CREATE UNIQUE INDEX rule ON rollcall_states (state IS NULL) WHERE state NOT NULL"],
    ["a unique index of alarms", "CREATE UNIQUE INDEX rule ON rollcall_alarms (at)"],
    ["an expression of an index", "CREATE INDEX rule ON rollcall_states (state ->> '$.name')"],
    ["a check", "ALTER TABLE rollcall_states ADD COLUMN rule INTEGER CHECK (state <> 'bad')"],
    ...["ABORT", "FAIL", "ROLLBACK"].map((how) => [`RAISE(${how})`, trigger(`SELECT RAISE(${how}, 'no')`)]),
    ["the limit of sizes", trigger("SELECT zeroblob(3e9)")],
    ["the type of a column", `CREATE TABLE log (id INTEGER PRIMARY KEY); ${trigger("INSERT INTO log VALUES ('a')")}`],
    [
      "a deferred foreign key",
      `CREATE TABLE log (id PRIMARY KEY, other REFERENCES log DEFERRABLE INITIALLY DEFERRED); ${trigger("INSERT INTO log VALUES (1, 2)")}`,
    ],
  ])("that %s refuses is rejected, and its commit changes nothing", async (_, rule) => {
    const store = await withRule(rule);
    await expect(store.commit(writes)).rejects.toMatchObject({ isRejected: true });
    expect(await store.keys(ALL)).toEqual([]);
    expect(await store.commit(writes.slice(0, 1))).toEqual(["ok"]);
  });

  it("that a unique index refuses in a claim is not confused with the other record", async () => {
    const store = await withRule("CREATE UNIQUE INDEX rule ON rollcall_states (lower(key))");
    await expect(store.claim([{ collection, key: "Alice" }])).rejects.toMatchObject({ isRejected: true });
  });

  it("is not blamed for a trigger that fails with all records", async () => {
    const store = await withRule(trigger("INSERT INTO missing VALUES (1)"));
    expect(await store.commit(writes).catch((error) => [error.code, error.isRejected])).toEqual([
      "UNAVAILABLE",
      undefined,
    ]);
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
    const before = versionsIn(database);
    await expect(store.claim([alice])).rejects.toMatchObject({ code: "TIMED_OUT" });
    database.exec("COMMIT");
    await expect.poll(() => store.keys(ALL)).toEqual(["alice"]);
    expect(versionsIn(database)).toEqual(before);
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
    const before = versionsIn(database);
    database.exec("UPDATE rollcall_meta SET value = 2 WHERE name = 'schema'");
    await expect(open().claim([alice])).rejects.toMatchObject(failure("MISCONFIGURED", "have version 2"));
    expect(versionsIn(database)).toEqual(before);
  });

  it("says that the file is read-only", async () => {
    await createFile();
    // Permissions do not stop root. SQLite does not write to a file with an unknown write version in its header.
    writeFileSync(path, readFileSync(path).fill(3, 18, 19));
    await expect(open().claim([alice])).rejects.toMatchObject(failure("FORBIDDEN", "is read-only"));
    await expect(open().claim([alice])).rejects.toMatchObject({ isReadOnly: true });
  });

  it("in the middle of a commit undoes all of it", async () => {
    const store = open();
    await store.claim([alice]);
    setVersions(1);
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

it("a store warns once that it has created its tables, and a later store does not", async () => {
  const warn = vi.fn();
  for (const store of [open(), open()]) {
    await store.keys(ALL);
    for (const _ of [1, 2]) await store.claim([alice], { logger: { warn } });
  }
  expect(warn.mock.calls).toEqual([[expect.anything(), expect.stringContaining(`created the tables in ${path}`)]]);
});
