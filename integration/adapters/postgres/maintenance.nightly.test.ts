// A role's limit: https://www.postgresql.org/docs/current/sql-createrole.html
// A commit waits for its standby: https://www.postgresql.org/docs/current/warm-standby.html#SYNCHRONOUS-REPLICATION-HA

import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { faultProxy } from "@rollcall/conformance";
import { entities } from "@rollcall/entities";
import { type PostgresBackendOptions, postgresBackend } from "@rollcall/postgres";
import { afterAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { ADMIN, PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, discoveryWith, leaseWith, outcome, poolWith, storeWith, writesTo } from "./support.ts";

class Counter extends DistributedActor.with("add") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }
}

const times = <T>(length: number, act: (at: number) => Promise<T>) =>
  Promise.all(Array.from({ length }, (_, at) => act(at)));

/** Starts nodes, whose callers write running and new keys. `faults` has failed calls and wrong counts. */
async function service(size: number, options: PostgresBackendOptions) {
  const nodes = await times(size, async () => {
    const system = await ClusterSystem.start("shop", (settings) => {
      settings.backend = postgresBackend(options);
      settings.secret = "0123456789abcdefghijklmnopqrstuvwxyzABCD";
      settings.node.host = "127.0.0.1";
      settings.node.port = 0;
      settings.actors.callTimeoutMs = 20_000;
    });
    onTestFinished(() => system.shutdown());
    const counters = entities(system).host("counter", { actor: Counter, store: true });
    await system.cluster.joined();
    return counters;
  });
  const faults: unknown[] = [];
  const counts = Array<number>(12).fill(0);
  let isOver = false;
  const callers = times(counts.length, async (at) => {
    for (let count = 1; !isOver; counts[at] = count++) {
      const [key, expected] = at % 2 === 0 ? [`${at}`, count] : [`${at}-${count}`, 1];
      const result = await nodes[at % size]?.get(key).add().catch(String);
      if (result !== expected && faults.length < 5) faults.push({ key, expected, result });
    }
  });
  onTestFinished(async () => {
    isOver = true;
    await callers;
  });
  const progress = async () => {
    const before = [...counts];
    await expect.poll(() => before.every((count, at) => Number(counts[at]) > count + 20)).toBe(true);
  };
  await progress();
  return { faults, progress };
}

describe.skipIf(!postgres)("a node on a PostgreSQL server that others run", async () => {
  if (!postgres) return;
  const server = await PostgresServer.start(postgres);
  afterAll(() => server[Symbol.asyncDispose]());
  const administrator = () => poolWith({ connectionString: server.url(), max: 1 });
  const userUrl = async (name: string, more = "") => {
    await administrator().query(`CREATE USER ${name} PASSWORD 'secret' ${more}; CREATE SCHEMA AUTHORIZATION ${name}`);
    return server.url({ name, secret: "secret" });
  };

  it("waits for its only connection at the limit of its role", async () => {
    const store = storeWith({ url: await userUrl("single", "CONNECTION LIMIT 1") });
    await store.claim([]);
    expect(new Set(await times(30, (at) => outcome(store.claim([cart(at)]))))).toEqual(new Set(["fine"]));
  });

  it("fails no call while three nodes share ten connections", async () => {
    const { faults } = await service(3, { url: await userUrl("limited", "CONNECTION LIMIT 10") });
    expect(faults).toEqual([]);
  });

  it("shares refused logins among its requests, pauses between them, and reports the server's words", async () => {
    const password = vi.fn(() => "wrong");
    const store = storeWith({ url: await userUrl("refused"), password });
    const claim = () => outcome(store.claim([cart(1)]));
    for (const _ of [1, 2, 3, 4, 5]) await claim();
    password.mockClear();
    const words = /^UNAUTHENTICATED.*password authentication failed for user "refused"/;
    expect(await times(5, claim)).toEqual(Array(5).fill(expect.stringMatching(words)));
    expect(password.mock.calls.length).toBeLessThan(3);
    password.mockReturnValue("secret");
    expect(await claim()).toBe("fine");
  });

  it("renews its tenure however many requests of actors wait, with few connections", async () => {
    const [admin, url] = [administrator(), await userUrl("crowded")];
    const store = storeWith({ url, timeoutMs: 600_000 });
    const renewal = await writesTo(store, [{ collection: "shop/$/tenures", key: "node" }], { state: "" });
    await (await clientOf(server.url())).query("BEGIN; LOCK crowded.rollcall_alarms");
    void times(20, (at) => outcome(store.claim([cart(at)])));
    const open = async () => (await admin.query("SELECT FROM pg_stat_activity WHERE usename = 'crowded'")).rowCount;
    await expect.poll(open).toBe(3);
    expect([await store.commit(renewal), await open()]).toEqual([["ok"], 4]);
  });

  it("warns once when it creates the tables of the store", async () => {
    const [url, warn] = [await userUrl("creator"), vi.fn()];
    for (const store of [storeWith({ url }), storeWith({ url })]) {
      await times(2, (at) => store.claim([cart(at)], { logger: { warn } }));
    }
    expect(warn.mock.calls).toEqual([[expect.anything(), expect.stringMatching(/^created the tables.*ORM/)]]);
  });

  it("warns once when it creates the table of discovery or of leases", async () => {
    const url = `${await userUrl("founder")}?options=-csearch_path%3Dfounder`;
    using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
    for (const _ of [1, 2]) {
      const [discovery, lease] = [discoveryWith({ url }), leaseWith({ url })];
      await times(2, () => discovery.lookup());
      await times(2, async () => lease.check?.());
    }
    const tables = warn.mock.calls.map(([message]) => /created the table "(\w+)"/.exec(String(message))?.[1]);
    expect(tables).toEqual(["rollcall", "rollcall_lease"]);
  });

  it.each(["timeout", "request"])("uses a login that has outlasted its %s for the next request", async (what) => {
    const [first, request] = [Promise.withResolvers<string>(), new AbortController()];
    const password = vi.fn(() => new Promise<string>(() => {})).mockReturnValueOnce(first.promise);
    const timeoutMs = what === "timeout" ? 2_000 : 600_000;
    const store = storeWith({ url: await userUrl(`slow_${what}`), password, timeoutMs });
    const failed = outcome(store.claim([cart(1)], { signal: request.signal }));
    await expect.poll(() => password).toHaveBeenCalled();
    if (what === "request") request.abort();
    expect(await failed).toMatch(what === "timeout" ? /^TIMED_OUT/ : /aborted/);
    const next = outcome(store.claim([cart(1)]));
    await expect.poll(() => password).toHaveBeenCalledTimes(2);
    first.resolve("secret");
    expect(await next).toBe("fine");
  });

  it("says that a login is slow, lets only two go on, and ends them at dispose", async () => {
    await using door = await faultProxy({ port: server.port });
    door.stall();
    const store = storeWith({ url: server.url(ADMIN, door.port), timeoutMs: 150 });
    const claim = () => outcome(store.claim([cart(1)]));
    for (const _ of [1, 2, 3, 4]) await expect.poll(claim).toMatch(/^TIMED_OUT.*login did not end within 150 ms/);
    await expect.poll(() => door.connections).toBe(2);
    await store[Symbol.asyncDispose]();
    await expect.poll(() => door.connections, { timeout: 10_000 }).toBe(0);
  });

  // admin_shutdown: https://www.postgresql.org/docs/current/errcodes-appendix.html
  it("says who may have ended its session", async () => {
    const [admin, discovery] = [administrator(), discoveryWith({ url: await userUrl("ended"), schema: "ended" })];
    await discovery.lookup();
    await (await clientOf(server.url())).query("BEGIN; LOCK ended.rollcall");
    const result = outcome(discovery.lookup());
    const end =
      "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'ended' AND wait_event_type = 'Lock'";
    // The lookup is sent again on a new connection, so each of its sessions is ended.
    let hasEnded = false;
    void result.then(() => {
      hasEnded = true;
    });
    await expect.poll(() => admin.query(end).then(() => hasEnded)).toBe(true);
    expect(await result).toMatch(/^UNAVAILABLE.*A restart, a failover or an administrator/);
  });

  it("gives the timeout of its backend to the store, even if that is too long for a lease", async () => {
    await using parts = postgresBackend({ url: server.url(), timeoutMs: 30_000 }).open({ system: "shop" });
    expect(parts.store).toMatchObject({ timeoutMs: 40_000 });
  });

  it("leaves no connections behind while replication stalls", async () => {
    const admin = administrator();
    const store = storeWith({ url: await userUrl("stalled"), timeoutMs: 500 });
    const claim = (at: number) => outcome(store.claim([cart(at)]));
    const waitFor = async (standby: string) => {
      await admin.query(`ALTER SYSTEM SET synchronous_standby_names = '${standby}'`);
      await admin.query("SELECT pg_reload_conf()");
    };
    const open = async () => (await admin.query("SELECT FROM pg_stat_activity WHERE usename = 'stalled'")).rowCount;
    await expect.poll(() => claim(0)).toBe("fine");
    await waitFor("away");
    onTestFinished(() => waitFor(""));
    await expect.poll(() => claim(0)).toMatch(/^TIMED_OUT/);
    for (let round = 0; round < 4; round++) expect(await times(20, claim)).not.toContain("fine");
    await expect.poll(open).toBeLessThanOrEqual(5);
  });

  it("fails no call and repeats no write through terminated connections, a new password and a restart", async () => {
    const [admin, password] = [administrator(), vi.fn(() => "secret")];
    const { faults, progress } = await service(1, { url: await userUrl("kept"), password });
    const terminate = () =>
      admin.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'kept'");
    for (const _ of [1, 2, 3]) await terminate().then(progress);

    await admin.query("ALTER USER kept PASSWORD 'new'");
    await terminate();
    await expect.poll(() => server.log().split('failed for user "kept"').length).toBeGreaterThan(1);
    password.mockReturnValue("new");
    await progress();

    await server.stopImmediately();
    await server.start();
    await progress();
    expect(faults).toEqual([]);
  });
});
