// A server does not notice a closed connection while a statement waits, and PgBouncer does not cancel it either:
// https://github.com/pgbouncer/pgbouncer/issues/63

import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { faultProxy } from "@rollcall/conformance";
import { createLeaseTableSql, createTableSql } from "@rollcall/postgres";
import pg from "pg";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { ADMIN, startPgBouncer } from "../../harness/servers/postgres.ts";
import { pgbouncer, postgres } from "./programs.ts";
import { clientOf, discoveryWith, leaseWith, outcome, SELF, serverWithTls } from "./support.ts";

/** Longer than any test, so that only a cancellation can end a statement. */
const NEVER = { timeoutMs: 600_000, ttlMs: 3_600_000 };

describe.skipIf(!postgres)("a client of PostgreSQL that gives up", async () => {
  if (!postgres) return;
  // Only the user `patient` waits for the standby, which does not exist.
  const settings = { synchronous_standby_names: "away", synchronous_commit: "local" };
  const { server, admin, authority } = await serverWithTls(postgres, settings);
  await admin.query(`${createTableSql()} ${createLeaseTableSql()}
    CREATE USER patient SUPERUSER PASSWORD 'secret'; ALTER USER patient SET synchronous_commit = on`);
  const [url, patient] = [server.url(), server.url({ name: "patient", secret: "secret" })];
  const pooler = pgbouncer && (await startPgBouncer(pgbouncer, server));
  afterAll(() => pooler?.process[Symbol.asyncDispose]());

  const waiting = async () =>
    (await admin.query("SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock' OR wait_event = 'SyncRep'"))
      .rowCount;
  const connected = async () => {
    const client = await clientOf(url);
    return client;
  };
  const lockTables = async () => (await connected()).query("BEGIN; LOCK rollcall, rollcall_lease");
  const poolWith = (config: pg.PoolConfig) => {
    const pool = new pg.Pool({ connectionString: url, ...config });
    onTestFinished(() => pool.end());
    return pool;
  };
  const ssl = { ca: authority.certificate, checkServerIdentity: () => undefined };

  const ways = {
    "without TLS": () => ({ url: `${url}?sslmode=disable` }),
    "with TLS": () => ({ url: `${url}?sslmode=require` }),
    "with the application's pool": () => ({ pool: poolWith({}) }),
    "with the application's pool and TLS": () => ({ pool: poolWith({ ssl }) }),
    "with a pool that creates its own sockets": () => ({ pool: poolWith({ stream: () => new Socket() }) }),
    ...(pooler && {
      "through PgBouncer": () => ({ url: server.url(ADMIN, pooler.port) }),
      "with a pool through PgBouncer": () => ({
        pool: poolWith({ connectionString: server.url(ADMIN, pooler.port) }),
      }),
    }),
  };
  it.each(Object.entries(ways))("cancels statements that wait for a lock, %s", async (_, way) => {
    const options = { ...way(), ...NEVER };
    const [discovery, lease, abort] = [discoveryWith(options), leaseWith(options), new AbortController()];
    await lockTables();
    void outcome(discovery.lookup({ signal: abort.signal }));
    void outcome(lease.acquire("billing", { owner: "a" }));
    await expect.poll(waiting).toBe(2);
    abort.abort();
    await expect.poll(waiting).toBe(1);
    await lease[Symbol.asyncDispose]();
    await expect.poll(waiting).toBe(0);
  });

  // https://www.postgresql.org/docs/current/warm-standby.html#SYNCHRONOUS-REPLICATION-HA
  it("cancels a commit that waits for a standby, and does not take its success for a lease", async () => {
    const lease = leaseWith({ url: patient, timeoutMs: 500 });
    await expect.poll(() => outcome(lease.check?.())).toBe("fine");
    expect(await outcome(lease.acquire("unreplicated", { owner: "a" }))).toMatch(/^TIMED_OUT/);
    await lease[Symbol.asyncDispose]();
    await expect.poll(waiting).toBe(0);
  });

  it("announces without waiting for a standby", async () => {
    const discovery = discoveryWith({ url: patient, service: "unreplicated" });
    await discovery.announce(SELF);
    expect(await discovery.lookup()).toMatchObject([SELF]);
  });

  // RDS Proxy drops requests to cancel: https://docs.aws.amazon.com/AmazonRDS/latest/UserGuide/rds-proxy.html
  it("leaves no statement behind if it can no longer reach the server", async () => {
    await using door = await faultProxy({ port: server.port });
    const discovery = discoveryWith({ url: server.url(ADMIN, door.port), timeoutMs: 1_500 });
    await expect.poll(() => outcome(discovery.lookup())).toBe("fine");
    await lockTables();
    void outcome(discovery.lookup());
    await expect.poll(waiting).toBe(1);
    door.refuse();
    await expect.poll(waiting).toBe(0);
  });

  it("frees the application's client, and leaves its settings and channels as they were", async () => {
    const client = await connected();
    const discovery = discoveryWith({ pool: client, timeoutMs: 500 });
    const state = async () => {
      const text = "SELECT current_setting('statement_timeout') AS timeout, count(*)::int FROM pg_listening_channels()";
      return (await client.query(text)).rows;
    };
    for await (const _ of discoveryWith({ pool: client }).subscribe()) break;
    await expect.poll(state).toEqual([{ timeout: "0", count: 0 }]);
    await lockTables();
    expect(await outcome(discovery.lookup())).toMatch(/^TIMED_OUT: .*locks on the table/);
    await expect.poll(waiting).toBe(0);
  });

  it("does not fill the queue of the application's pool", async () => {
    const client = poolWith({ max: 1 });
    const occupied = await client.connect();
    const lease = leaseWith({ pool: client, timeoutMs: 20 });
    const outcomes: string[] = [];
    for (let round = 0; round < 4; round++) outcomes.push(await outcome(lease.check?.()));
    const queued = client.waitingCount;
    occupied.release();
    expect([queued, outcomes.join()]).toEqual([1, expect.stringContaining("no free connection")]);
    await expect.poll(() => client.idleCount).toBe(1);
  });

  /** Records the sockets that connect from now on. Returns a function that counts the open ones. */
  const watchSockets = () => {
    const spy = vi.spyOn(Socket.prototype, "connect");
    onTestFinished(() => spy.mockRestore());
    return (port: number) =>
      spy.mock.contexts.filter(
        (socket, at) => Number(spy.mock.calls[at]?.[0]) === port && !(socket as Socket).destroyed,
      ).length;
  };

  it.each([
    ["asks for TLS", []],
    ["is in the TLS handshake", ["S"]],
    ["waits for its password", ["N", "R\0\0\0\x08\0\0\0\x03"]],
  ])("has no socket after dispose while it %s", async (state, responses) => {
    let isReached = false;
    const silent = createServer({ allowHalfOpen: true }, (socket) => {
      onTestFinished(() => void socket.destroy());
      const left = [...responses];
      socket.on("error", () => {});
      socket.on("data", () => {
        if (left.length > 0) socket.write(left.shift() as string);
        else isReached = true;
      });
    }).listen(0, "127.0.0.1");
    onTestFinished(() => void silent.close());
    await once(silent, "listening");
    const { port } = silent.address() as AddressInfo;
    const password = () => {
      isReached = true;
      return new Promise<string>(() => {});
    };
    const open = watchSockets();
    const discovery = discoveryWith({ url: `postgres://me@127.0.0.1:${port},127.0.0.1:${port}`, password, ...NEVER });
    void outcome(discovery.lookup());
    await expect.poll(() => isReached, { message: state }).toBe(true);
    expect(open(port)).toBe(1);
    await discovery[Symbol.asyncDispose]();
    expect(open(port)).toBe(0);
  });

  it.each(["disable", "require"])("has no socket after dispose while it cancels, with sslmode=%s", async (mode) => {
    await using door = await faultProxy({ port: server.port });
    const open = watchSockets();
    const discovery = discoveryWith({ url: `${server.url(ADMIN, door.port)}?sslmode=${mode}`, ...NEVER });
    await discovery.lookup();
    door.stall();
    const abort = new AbortController();
    void outcome(discovery.lookup({ signal: abort.signal }));
    await expect.poll(() => door.withheld).toBe(1);
    abort.abort();
    expect(open(door.port)).toBe(2);
    await discovery[Symbol.asyncDispose]();
    expect(open(door.port)).toBe(0);
  });
});
