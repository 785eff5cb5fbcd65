import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it, vi } from "vitest";
import { WITH_TOKEN } from "./support/ask.js";
import { ManagedCluster } from "./support/world.js";

const STRANGER = { address: "10.0.0.7" };

class Cart extends DistributedActor.with("add") {
  add(): void {}
}

describe("GET /ready", () => {
  it("is 200 when the node is up, and 503 with the reason before", async () => {
    await using world = new ManagedCluster();
    const a = await world.start();
    world.manage([a]);
    expect(await world.ask(a, "/ready")).toMatchObject({ status: 503, report: { ready: false, code: "NOBODY_FOUND" } });
    await world.start();
    await world.clock.settle(a.cluster.joined());
    expect(await world.ask(a, "/ready")).toMatchObject({
      status: 200,
      report: { ready: true, code: "UP", message: "the node is up", checks: {} },
    });
  });

  it("is 503 as soon as shutdown() is called, when the node still answers calls", async () => {
    await using world = new ManagedCluster();
    const [a] = await world.form(3);
    world.manage([a]);
    const ended = a.shutdown();
    expect(a.cluster.explain().status).toBe("up");
    expect(await world.ask(a, "/ready")).toMatchObject({ status: 503, report: { code: "LEAVING" } });
    await world.clock.settle(ended);
    expect(await world.ask(a, "/ready")).toMatchObject({ status: 503, report: { code: "STOPPED" } });
    expect(await world.ask(a, "/live")).toMatchObject({ status: 200, report: { status: "live" } });
  });

  it("is 503 as soon as the node knows that it was downed, and so is /live", async () => {
    await using world = new ManagedCluster();
    const [a, b] = await world.form(3);
    world.manage([b]);
    a.cluster.down(b.cluster.self);
    await world.clock.until(() => b.cluster.situation.code !== "UP");
    expect(await world.ask(b, "/ready")).toMatchObject({ status: 503, report: { code: "DOWN" } });
    expect(await world.ask(b, "/live")).toMatchObject({ status: 503, report: { status: "downed" } });
    await world.clock.settle(b.terminated);
    expect(await world.ask(b, "/live")).toMatchObject({ status: 503, report: { status: "downed" } });
  });

  it("stays 200 in an outage of the store, and is 503 on an idle node whose data was replaced, unlike /live", async () => {
    await using world = new ManagedCluster({ backend: true });
    const [a] = await world.form(3);
    world.manage([a]);
    entities(a).host("cart", { actor: Cart, store: true });
    const secondProbe = async () => {
      await world.ask(a, "/ready");
      await world.clock.advance(30_000);
      return await world.ask(a, "/ready", STRANGER);
    };
    expect(await secondProbe()).toMatchObject({ status: 200 });
    world.store.cutOff([a.cluster.self.host]);
    expect(await secondProbe()).toMatchObject({ status: 200 });
    world.store.cutOff([]);
    const [store, id] = [world.store.connect(), { collection: "simulated/~identity", key: "id" }];
    await world.clock.advance(30_000);
    const [record] = await world.clock.settle(store.claim([id]));
    await world.clock.settle(
      store.commit([{ ...id, version: record?.version ?? 0, state: '{"id":"other"}', alarms: [], shard: 0 }]),
    );
    expect(await secondProbe()).toMatchObject({
      status: 503,
      report: { checks: { "rollcall:store": { ready: false } } },
    });
    expect(await world.ask(a, "/live")).toMatchObject({ status: 200 });
  });

  it("needs all checks of the application, and says which one failed", async () => {
    await using world = new ManagedCluster();
    const [a] = await world.form(3);
    let isWarm: unknown = false;
    const database = () => Promise.reject(new Error("no route to db.internal"));
    world.manage([a], { ready: { cache: () => isWarm, database, queue: () => undefined } });
    const { report, status } = await world.ask(a, "/ready");
    expect(status).toBe(503);
    expect(report).toEqual({
      ready: false,
      code: "CHECK_FAILED",
      message: "these checks failed: cache, database",
      checks: {
        cache: { ready: false, message: "the result is false" },
        database: { ready: false, message: "no route to db.internal" },
        queue: { ready: true },
      },
    });
    isWarm = true;
    expect((await world.ask(a, "/ready")).report.message).toBe("these checks failed: database");
  });

  it("escapes what a terminal would act on, in texts of the application", async () => {
    await using world = new ManagedCluster();
    const [a] = await world.form(3);
    const error = "\u009b2J\u001b[31m\r\nHTTP/1.1 200 OK\u202e";
    world.manage([a], { ready: { [`cache${error}`]: () => Promise.reject(new Error(error)) } });
    const { report, text } = await world.ask(a, "/ready");
    expect(text).toMatch(/^[\n\x20-\x7e]*$/);
    expect(report.checks[`cache${error}`].message).toBe(error);
  });

  it("tells strangers neither the addresses of nodes nor the errors of checks", async () => {
    await using world = new ManagedCluster();
    const [a] = await world.form(3);
    const database = () => Promise.reject(new Error("no route to db.internal"));
    world.manage([a], { ready: { database } });
    expect((await world.ask(a, "/ready", STRANGER)).text).not.toContain("db.internal");
    expect((await world.ask(a, "/ready", { ...STRANGER, headers: WITH_TOKEN })).text).toContain("db.internal");
    // It waits for the leader, which its situation names.
    const late = await world.start();
    world.manage([late]);
    await world.clock.until(() => late.cluster.situation.code === "AWAITING_LEADER");
    expect((await world.ask(late, "/ready")).text).toContain(a.cluster.self.host);
    expect((await world.ask(late, "/ready", STRANGER)).text).not.toContain(a.cluster.self.host);
  });

  it("is answered, and the problem is logged, if the function that returns the token hangs", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    try {
      await using world = new ManagedCluster();
      const [a] = await world.form(2);
      const error = vi.fn();
      const logger = { debug() {}, info() {}, warn() {}, error };
      world.manage([a], { token: () => new Promise(() => {}), logger });
      const answer = world.ask(a, "/ready", { ...STRANGER, headers: WITH_TOKEN });
      await vi.advanceTimersByTimeAsync(500);
      expect(error).toHaveBeenCalledWith({ withinMs: 500 }, expect.stringContaining("token"));
      expect(await answer).toMatchObject({ status: 200 });
    } finally {
      vi.useRealTimers();
    }
  });

  it("is 503 if a check hangs, whose signal aborts, and runs each check once for all clients", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    try {
      await using world = new ManagedCluster();
      const [a] = await world.form(3);
      const signals: AbortSignal[] = [];
      const database = (signal: AbortSignal) => {
        signals.push(signal);
        return new Promise(() => {});
      };
      world.manage([a], { ready: { database } });
      const answers = Promise.all([world.ask(a, "/ready"), world.ask(a, "/ready")]);
      await vi.advanceTimersByTimeAsync(900);
      for (const { report } of await answers) expect(report.checks.database.message).toBe("no result within 900 ms");
      expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
    } finally {
      vi.useRealTimers();
    }
  });
});

describe("GET /live", () => {
  it("is 200 while the node has no cluster, no leader and no registry", async () => {
    await using world = new ManagedCluster();
    const [a, b, c] = await world.form(3);
    world.manage([a]);
    world.registry.fail();
    world.kill(b);
    world.kill(c);
    await world.clock.advance(30_000);
    expect(await world.ask(a, "/live")).toMatchObject({ status: 200 });
  });
});
