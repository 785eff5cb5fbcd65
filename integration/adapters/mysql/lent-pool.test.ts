/** What the application has left on a connection of its pool. The comments name the sections of MySQL's manual. */
import { faultProxy } from "@rollcall/conformance";
import { createTablesSql, mysqlBackend, mysqlLease, mysqlStore } from "@rollcall/mysql";
import { VirtualClock } from "@rollcall/testkit";
import { createPool, type PoolOptions, type RowDataPacket } from "mysql2/promise";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { mariadb, mysql } from "./programs.ts";

const DEBIT = "UPDATE accounts SET balance = balance - 1";
const ALICE = { collection: "shop/cart", key: "alice" };

for (const program of [mariadb, mysql]) {
  if (!program) {
    it.skip("a pool of the application on a server that is not available");
    continue;
  }
  const server = await MysqlServer.start(program, { log_bin: "binlog", server_id: 1 });
  afterAll(() => server[Symbol.asyncDispose]());
  await server.run(`${createTablesSql().join(";")}; CREATE DATABASE tenant; CREATE DATABASE SHOP;
    CREATE TABLE accounts (balance INT); INSERT INTO accounts VALUES (0)`);
  const balance = async () => (await server.run("SELECT balance FROM accounts"))[0]?.balance;
  const storedStates = async () =>
    (await server.run("SELECT state FROM rollcall_states")).map(({ state }) => `${state}`);

  const open = async (options: PoolOptions = {}, timeoutMs = IN_TIME_MS) => {
    await server.run("UPDATE accounts SET balance = 100; DELETE FROM rollcall_states; DELETE FROM rollcall_leases");
    const address = options.uri ? {} : { socketPath: server.socket, user: "root", database: "shop" };
    const pool = createPool({ ...address, allowPublicKeyRetrieval: true, ...options });
    onTestFinished(() => pool.end());
    const store = mysqlStore({ pool, timeoutMs });
    onTestFinished(async () => await store[Symbol.asyncDispose]());
    const write = async () => {
      const [{ version = 0 } = {}] = await store.claim([ALICE]);
      return await store.commit([{ ...ALICE, version, state: "kept", alarms: [{ name: "a", at: 1 }], shard: 0 }]);
    };
    /** Releases a connection after these statements, and returns it. */
    const leave = async (...statements: string[]) => {
      const connection = await pool.getConnection();
      for (const statement of statements) await connection.query(statement);
      connection.release();
      return connection;
    };
    return { leave, pool, store, write };
  };

  describe(`on ${program.kind}, with a pool of the application`, () => {
    it("a backend reads its record while the application has taken all other connections", async () => {
      const { pool } = await open({ connectionLimit: 4 });
      await using parts = mysqlBackend({ pool, clock: new VirtualClock() }).open({ system: "shop" });
      const read = () => parts.lease?.values?.read("shop/$cluster");
      await read();
      const taken = await Promise.all([1, 2, 3].map(() => pool.getConnection()));
      const waiting = pool.getConnection();
      await expect(read()).resolves.toBeUndefined();
      await parts[Symbol.asyncDispose]();
      for (const connection of [...taken, await waiting]) connection.release();
    });

    // "Statements That Cause an Implicit Commit"; "Interaction of Table Locking and Transactions"; "XA Transaction States".
    it.each([
      [["START TRANSACTION", DEBIT], ["ROLLBACK"]],
      [["SET autocommit = 0", DEBIT], ["ROLLBACK"]],
      [["SET autocommit = 0", "BEGIN", DEBIT], ["ROLLBACK"]],
      [["SET completion_type = 'RELEASE'", "BEGIN", DEBIT], ["ROLLBACK NO RELEASE"]],
      [
        ["SET autocommit = 0", "LOCK TABLES accounts WRITE", DEBIT],
        ["ROLLBACK", "UNLOCK TABLES"],
      ],
      [
        ["XA START 'a'", DEBIT],
        ["XA END 'a'", "XA ROLLBACK 'a'"],
      ],
      [["XA START 'b'", DEBIT, "XA END 'b'"], ["XA ROLLBACK 'b'"]],
      [["XA START 'c'", DEBIT, "XA END 'c'", "XA PREPARE 'c'"], ["XA ROLLBACK 'c'"]],
    ])("after %j, the rollback undoes the application's debit, and no write of the adapter", async (begin, end) => {
      const { leave, pool, write } = await open();
      await using lease = mysqlLease({ pool, service: "shop", ttlMs: 600_000, timeoutMs: 30_000 });
      const connection = await leave(...begin);
      const [written, held] = await Promise.all([write(), lease.acquire("key", { owner: "one" })]);
      for (const statement of end) await connection.query(statement);
      expect([written, await balance(), await storedStates()]).toEqual([["ok"], 100, ["kept"]]);
      expect(held).toBeDefined();
      await using rival = mysqlLease({ url: server.url(), service: "shop", ttlMs: 600_000, timeoutMs: 30_000 });
      expect(await rival.acquire("key", { owner: "two" })).toBeUndefined();
    });

    it("a transaction that is sent through pool.query keeps its connection between requests of the adapter", async () => {
      const { pool, store, write } = await open();
      const id = async () => (await pool.query<RowDataPacket[]>("SELECT CONNECTION_ID() AS id"))[0][0]?.id;
      await pool.query("START TRANSACTION");
      const first = await id();
      await pool.query(DEBIT);
      await Promise.all([write(), store.read?.([ALICE]), store.read?.([ALICE])]);
      expect(await id()).toBe(first);
      await pool.query("COMMIT");
      expect(await balance()).toBe(99);
    });

    it("a backend does not keep a connection that has the application's table locks", async () => {
      const { leave, pool } = await open({ connectionLimit: 4 });
      await using parts = mysqlBackend({ pool, clock: new VirtualClock() }).open({ system: "shop" });
      const locking = await leave("LOCK TABLES accounts WRITE");
      await parts.lease?.values?.read("shop/$cluster").catch(() => {});
      const next = await pool.getConnection();
      await locking.query("UNLOCK TABLES");
      next.release();
      expect(next.threadId).toBe(locking.threadId);
    });

    it("LOCK TABLES outside a transaction fails no request, and keeps its locks", async () => {
      const { leave, write } = await open();
      const connection = await leave("LOCK TABLES accounts WRITE");
      expect(await write()).toEqual(["ok"]);
      await expect(connection.query("SELECT 1 FROM rollcall_states")).rejects.toThrow("LOCK TABLES");
    });

    it.each([
      ["COMMIT", 99],
      ["ROLLBACK", 100],
    ])("a pool of one works while a %s is on its way", async (end, expected) => {
      const { pool, write } = await open({ connectionLimit: 1 });
      const connection = await pool.getConnection();
      const sent = Promise.all(["BEGIN", DEBIT, "DO SLEEP(0.1)", end].map((statement) => connection.query(statement)));
      connection.release();
      expect(await write()).toEqual(["ok"]);
      await sent;
      expect(await balance()).toBe(expected);
    });

    it.each([
      ["BEGIN", "ROLLBACK"],
      ["LOCK TABLES accounts WRITE", "UNLOCK TABLES"],
    ])("a request waits after %s in a pool of one, and leaves the connection to the %s", async (begin, end) => {
      const { leave, pool, write } = await open({ connectionLimit: 1 });
      await leave(begin);
      let releases = 0;
      pool.on("release", () => releases++);
      const written = write();
      await expect.poll(() => releases).toBeGreaterThan(1);
      await pool.query(end);
      expect(await written).toEqual(["ok"]);
    });

    it("a request that finds only transactions names the cause, and leaves them open", async () => {
      const { leave, write } = await open({ connectionLimit: 1 }, 2_000);
      const connection = await leave("BEGIN", DEBIT);
      const failure = { code: "TIMED_OUT", message: expect.stringMatching(/left a transaction.*the option url/) };
      await expect.poll(() => write().catch(Object)).toMatchObject(failure);
      await connection.query("COMMIT");
      expect(await balance()).toBe(99);
    });

    it("a request that times out behind a statement of the application leaves its connection open", async () => {
      const { leave, pool, write } = await open({ connectionLimit: 1 }, 200);
      const blocker = await (await open()).leave("BEGIN", DEBIT);
      const connection = await leave("BEGIN");
      const debit = connection.query(DEBIT);
      await expect(write()).rejects.toMatchObject({ code: "TIMED_OUT" });
      // The pool of one has the connection again when the adapter has given it up.
      (await pool.getConnection()).release();
      await blocker.query("ROLLBACK");
      await debit;
      await connection.query("COMMIT");
      expect(await balance()).toBe(99);
    });

    it("a connection that a router has forgotten is replaced", async () => {
      await using door = await faultProxy({ port: server.port });
      const { store } = await open({ uri: server.url(undefined, door.port), connectionLimit: 1 }, 300);
      await expect.poll(() => store.claim([ALICE])).toHaveLength(1);
      door.drop();
      await expect.poll(() => store.claim([ALICE])).toHaveLength(1);
    });

    it.each([
      ["USE tenant", "another database"],
      ["USE SHOP", "another database"],
      ["SET sql_log_bin = 0", "sql_log_bin = 0"],
      ["SET completion_type = 'CHAIN'", "completion_type = CHAIN"],
    ])("a connection is refused after %s, before anything is written", async (statement, cause) => {
      const { leave, write } = await open();
      await leave(statement);
      const message = expect.stringMatching(`${cause}.*Pass the option url`);
      await expect(write()).rejects.toMatchObject({ code: "MISCONFIGURED", message });
      expect([await storedStates(), await server.run("SHOW TABLES FROM tenant")]).toEqual([[], []]);
    });

    it("a pool that names no database works if it chooses one for each connection", async () => {
      const { pool, write } = await open({ database: "" });
      pool.on("connection", (connection) => void connection.query("USE shop"));
      expect([await write(), await storedStates()]).toEqual([["ok"], ["kept"]]);
    });
  });
}
