/** What the adapter costs a server that it shares. The comments name the sections of MySQL's manual. */
import { faultProxy } from "@rollcall/conformance";
import { type Announcer, backendFromUrl, type ServiceDiscovery } from "@rollcall/core";
import type { RecordId, RecordWrite, Store } from "@rollcall/core/store";
import { createTablesSql, mysqlAdapter, mysqlBackend, mysqlStore } from "@rollcall/mysql";
import { createPool } from "mysql2/promise";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { mariadb } from "./programs.ts";
import { semiSync } from "./replication.ts";
import { unusualPool } from "./unusual-pool.ts";
import { wiretap } from "./wiretap.ts";

const replication = mariadb && semiSync(mariadb);
const server = (mariadb &&
  (await MysqlServer.start(mariadb, { ...replication?.settings, server_id: 1 }))) as MysqlServer;
afterAll(() => server?.[Symbol.asyncDispose]());
await server?.run(createTablesSql().join(";"));

const idOf = (key: unknown) => ({ collection: "shop/cart", key: String(key) });
const many = <Result>(length: number, act: (at: number) => Promise<Result>) =>
  Promise.all(Array.from({ length }, (_, at) => act(at)));
const abortedConnects = async () => (await server.run("SHOW GLOBAL STATUS LIKE 'Aborted_connects'"))[0]?.Value;
const sessionsOf = (user: string) => server.run("SELECT id FROM information_schema.processlist WHERE user = ?", [user]);

async function account(name: string, more = "") {
  await server.run(`CREATE USER ${name} IDENTIFIED BY 'sesame' ${more}; GRANT ALL ON shop.* TO ${name}`);
  return { name, secret: "sesame" };
}

describe.skipIf(!mariadb)("the connections to MariaDB", () => {
  // "DNS Lookups and the Host Cache": after max_connect_errors interrupted handshakes, the host is blocked.
  it("complete their handshake with a server without TLS, also after their request has ended", async () => {
    const [tap, before] = [await wiretap(server.port), await abortedConnects()];
    await using store = mysqlStore({ url: server.url(undefined, tap.port) });
    const request = new AbortController();
    tap.before = async () => request.abort();
    await expect(store.claim([idOf("a")], { signal: request.signal })).rejects.toThrow();
    await expect.poll(() => sessionsOf("admin")).toHaveLength(1);
    await store.claim([idOf("a")]);
    expect(await abortedConnects()).toBe(before);
  });

  it.each(["password", "greeting"])("serve a later request if their %s comes long after their own", async (late) => {
    await using door = await faultProxy({ port: server.port });
    const [user, first] = [await account(`late_${late}`), Promise.withResolvers<string>()];
    const password = vi.fn(() => new Promise<string>(() => {})).mockReturnValueOnce(first.promise);
    await using store = mysqlStore({ url: server.url(user, door.port), password, timeoutMs: 2_000 });
    door.stall();
    if (late === "greeting") first.resolve(user.secret);
    for (let count = late === "greeting" ? 2 : 1; count > 0; count--) {
      await expect(store.claim([idOf("a")])).rejects.toMatchObject({ code: "TIMED_OUT" });
    }
    first.resolve(user.secret);
    await door.open();
    expect(await store.claim([idOf("a")])).toHaveLength(1);
  });

  it("share one login after a refusal, pause longer each time, and then use a new password", async () => {
    const user = await account("rotated");
    const times: number[] = [];
    let secret = "wrong";
    const password = () => {
      times.push(performance.now());
      return secret;
    };
    await using store = mysqlStore({ url: server.url(user), password });
    const refusal = { code: "UNAUTHENTICATED", message: expect.stringContaining("Access denied") };
    for (const count of [1, 20, 20, 20])
      await many(count, (at) => expect(store.claim([idOf(at)])).rejects.toMatchObject(refusal));
    // One login for each round, and a further login whenever the server takes longer than the pause.
    expect(times.length).toBeLessThan(20);
    secret = user.secret;
    await store.claim([idOf("a")]);
    expect(Number(times.at(-1)) - Number(times[0])).toBeGreaterThan(700);
  });

  // "Server Handling of Expired Passwords": a session stays in sandbox mode if another one resets the password.
  it.each(["url", "pool"])("of a %s work as soon as an expired password is reset", async (name) => {
    const user = await account(`expired_${name}`, "PASSWORD EXPIRE");
    const pool = createPool(server.url(user));
    onTestFinished(() => pool.end());
    await using store = mysqlStore({ ...(name === "url" ? { url: server.url(user) } : { pool }), timeoutMs: 20_000 });
    await expect(store.claim([idOf("a")])).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
    await server.run(`ALTER USER ${user.name} IDENTIFIED BY '${user.secret}'`);
    expect(await store.claim([idOf("a")])).toHaveLength(1);
  });

  it("share their logins while the password is expired", async () => {
    const user = await account("sandboxed", "PASSWORD EXPIRE");
    const password = vi.fn(() => user.secret);
    await using store = mysqlStore({ url: server.url(user), password, timeoutMs: 20_000 });
    await many(100, (at) => expect(store.claim([idOf(at)])).rejects.toMatchObject({ code: "UNAUTHENTICATED" }));
    expect(password.mock.calls.length).toBeLessThan(20);
  });

  it("of a pool list nodes and give leases, however that pool formats its results", async () => {
    const pool = unusualPool(server.url(await account("unusual")), mariadb as NonNullable<typeof mariadb>).promise();
    onTestFinished(() => pool.end());
    await using parts = mysqlBackend({ pool, tablePrefix: "unusual", timeoutMs: 20_000 }).open({ system: "shop" });
    const self = { host: "10.0.0.7", port: 7337, id: "node-1" };
    await (parts.discovery as ServiceDiscovery & Announcer).announce(self);
    expect(await parts.discovery.lookup()).toEqual([self]);
    expect((await parts.lease?.acquire("key", { owner: "one" }))?.token).toBeTypeOf("number");
    expect(await parts.lease?.acquire("key", { owner: "two" })).toBeUndefined();
  });

  it("of a pool pause longer after each failed set-up", async () => {
    const pool = createPool(server.url(await account("unprepared", "PASSWORD EXPIRE")));
    onTestFinished(() => pool.end());
    const times: number[] = [];
    pool.on("connection", () => times.push(performance.now()));
    await using store = mysqlStore({ pool, timeoutMs: 20_000 });
    for (const count of [1, 1, 1, 1, 20])
      await many(count, (at) => expect(store.claim([idOf(at)])).rejects.toMatchObject({ code: "UNAUTHENTICATED" }));
    expect(Number(times[4]) - Number(times[0])).toBeGreaterThan(700);
    expect(times.length).toBeLessThan(15);
  });

  it("are kept after a rejected record, and replaced after an unknown error", async () => {
    const tap = await wiretap(server.port);
    await using store = mysqlStore({ url: server.url(undefined, tap.port), timeoutMs: 20_000 });
    await expect(store.claim([idOf("k".repeat(1_601))])).rejects.toMatchObject({ isRejected: true });
    tap.replacement = ["UNION ALL", "UNION ???"];
    await expect(store.claim([idOf("a")])).rejects.toThrow("error 1064");
    expect(tap.connections).toBe(1);
    tap.replacement = undefined;
    await store.claim([idOf("a")]);
    expect(tap.connections).toBe(2);
  });

  // "Setting Account Resource Limits".
  it("are waited for if the server refuses more, and its words are reported if there is none", async () => {
    const url = server.url(await account("limited", "WITH MAX_USER_CONNECTIONS 1"));
    await using store = mysqlStore({ url, timeoutMs: 20_000 });
    await many(20, (at) => store.claim([idOf(at)]));
    await using other = mysqlStore({ url });
    const refusal = { code: "UNAVAILABLE", message: expect.stringContaining("'max_user_connections'") };
    await expect(other.claim([idOf("a")])).rejects.toMatchObject(refusal);
  });

  it.each([1, 3])("are three with connection_limit=%i, and leave one to leases and tenures", async (limit) => {
    const tap = await wiretap(server.port);
    const url = `${server.url(undefined, tap.port)}?connection_limit=${limit}`;
    await using backend = mysqlBackend({ url, timeoutMs: 20_000 }).open({ system: "shop" });
    const store = backend.store as Store;
    const held = Promise.withResolvers<void>();
    tap.before = async (chunk) => chunk.includes("shop/cart") && held.promise;
    const reads = many(12, async (at) => store.read?.([idOf(at)]));
    expect(await backend.lease?.acquire("key", { owner: "one" })).toBeDefined();
    await store.claim([{ collection: "shop/$/tenures", key: "node" }]);
    held.resolve();
    await reads;
    expect(tap.connections).toBeLessThanOrEqual(3);
  });

  // "Semisynchronous Replication": the session blocks until a replica acknowledges.
  it.each(["url", "pool"])("of a %s do not pile up while replication stalls", async (name) => {
    const url = server.url(await account(name));
    const pool = createPool(url);
    onTestFinished(() => pool.end());
    await using patient = mysqlStore({ url: server.url() });
    const ids = Array.from({ length: 12 }, (_, at) => idOf(`${name}${at}`));
    const writes = (await patient.claim(ids)).map(
      ({ version }, at) => ({ ...ids[at], version, state: "new", alarms: [], shard: 0 }) as RecordWrite,
    );
    await using store = mysqlStore({ ...(name === "url" ? { url } : { pool }), timeoutMs: 150 });
    await server.run(`SET GLOBAL ${replication?.enabled} = ON`);
    try {
      for (const write of writes) await expect(store.commit([write])).rejects.toMatchObject({ code: "TIMED_OUT" });
      expect((await sessionsOf(name)).length).toBeLessThanOrEqual(7);
    } finally {
      await server.restart();
    }
    await expect.poll(() => store.claim([idOf("a")])).toHaveLength(1);
  });

  it("take less of the server's memory for large commits to existing records than to new ones", async () => {
    await using store = mysqlStore({
      url: `${server.url()}?connectionLimit=1`,
      tablePrefix: "memory",
      timeoutMs: 60_000,
    });
    const ids = Array.from({ length: 999 }, (_, at) => ({ collection: `shop/${at % 2}`, key: String(at) }));
    const content = { state: "1", alarms: [], shard: 0 };
    const records = (await store.claim(ids)).map(({ version }, at) => ({
      ...(ids[at] as RecordId),
      ...content,
      version,
    }));
    const guard = records.pop() as RecordWrite;
    const used = async () => Number((await server.run("SHOW GLOBAL STATUS LIKE 'Memory_used'"))[0]?.Value);
    const growthFor = async (writesOf: (length: number) => RecordWrite[]) => {
      const before = await used();
      for (const length of [250, 500, 998]) expect(await store.commit(writesOf(length))).not.toContain("fenced");
      return (await used()) - before;
    };
    const ofNew = await growthFor((length) =>
      Array.from({ length }, (_, at) => ({ ...guard, key: `${length}/${at}`, guard })),
    );
    const ofExisting = await growthFor((length) =>
      records.slice(0, length).map((record) => ({ ...record, version: record.version++ })),
    );
    expect(ofExisting).toBeLessThan(ofNew);
  });

  it("are replaced if a router has forgotten all of them", async () => {
    await using door = await faultProxy({ port: server.port });
    await using store = mysqlStore({ url: `${server.url(undefined, door.port)}?connectionLimit=1`, timeoutMs: 300 });
    await expect.poll(() => store.claim([idOf("a")])).toHaveLength(1);
    door.drop();
    await expect.poll(() => store.claim([idOf("a")])).toHaveLength(1);
  });

  it("take timeoutMs and the options of the driver from the URL of a backend", async () => {
    const url = `${server.url()}?timeoutMs=30000&compress=true&localAddress=127.0.0.1&connectAttributes={"a":"b"}`;
    await using backend = backendFromUrl(url, [mysqlAdapter]).open({ system: "shop" });
    expect(backend.store).toMatchObject({ timeoutMs: 40_000 });
    expect(await backend.store?.claim([idOf("a")])).toHaveLength(1);
    expect(await backend.lease?.acquire("url", { owner: "one" })).toBeDefined();
  });
});

describe.skipIf(!mariadb)("mysqlStore on a hosted or compatible server", () => {
  const change = { state: "1", alarms: [{ name: "a", at: 1 }], shard: 0 };

  // TiDB has its name in VERSION(). It takes no lock for SKIP LOCKED: pingcap/tidb#69720.
  it("refuses to load and write on TiDB, and still reads for an export", async () => {
    const tap = await wiretap(server.port);
    tap.replacement = ["VERSION()", "'8-TiDB-'"];
    tap.before = async (chunk) => {
      // This MariaDB has the older name of the variable.
      if (chunk.includes("transaction_isolation")) tap.replacement = ["transaction_isolation", "         tx_isolation"];
    };
    await using store = mysqlStore({ url: server.url(undefined, tap.port) });
    const refusal = { code: "MISCONFIGURED", message: expect.stringContaining("The server is TiDB") };
    await expect(store.claim([idOf("tidb")])).rejects.toMatchObject(refusal);
    await expect(store.commit([{ ...idOf("tidb"), ...change, version: 1 }])).rejects.toMatchObject(refusal);
    expect(await store.read?.([idOf("tidb")])).toEqual([null]);
  });

  it("gives no advice for an unknown error", async () => {
    const tap = await wiretap(server.port);
    tap.replacement = ["SHOW GLOBAL", "SHOW NO ONE"];
    await using store = mysqlStore({ url: server.url(undefined, tap.port) });
    await expect(store.claim([idOf("a")])).rejects.toThrow(/with error 1064\.$/);
  });

  it("says that a commit without the right to write has changed nothing", async () => {
    const url = server.url(await account("over_quota"));
    await using before = mysqlStore({ url });
    const writes = (await before.claim([idOf("quota")])).map(({ version }) => ({
      ...idOf("quota"),
      ...change,
      version,
    }));
    await server.run("REVOKE INSERT ON shop.* FROM over_quota; GRANT INSERT ON rollcall_states TO over_quota");
    await using store = mysqlStore({ url });
    await expect(store.commit(writes)).rejects.toMatchObject({ code: "FORBIDDEN", isReadOnly: true });
    expect(await store.peek?.([idOf("quota")])).toEqual([null]);
  });
});
