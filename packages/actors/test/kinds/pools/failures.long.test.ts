import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { isSafeToRepeat, stopActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { errorOf, hire, outcomes, staffed, WORKERS } from "../../support/workers.js";

type World = Awaited<ReturnType<typeof staffed>>;

/** Cuts the node of `a` off, without closing its connections. Resolves when the caller sees it as unreachable. */
async function cutOff({ a, b, c, caller, clock, simulation }: World): Promise<void> {
  const others = [caller, b.system, c.system].map(({ cluster }) => cluster.self.host);
  simulation.network.partition([a.system.cluster.self.host], others);
  const isUnreachable = () => caller.cluster.membership.get(a.system.cluster.self.id)?.reachability === "unreachable";
  await clock.until(isUnreachable, 60_000, "that the node is unreachable");
}

describe("a pool without actors", () => {
  it("keeps a call until the first actor is listed", async () => {
    await using simulation = new Simulation();
    const [caller, host] = await simulation.startMany(2);
    const call = caller.pool(WORKERS).work();
    hire(host, "first");
    await simulation.join([caller], host);
    expect(await simulation.clock.settle(call)).toBe("first");
  });

  it("fails with TIMED_OUT, names the key, and says why", async () => {
    await using simulation = new Simulation();
    const [, caller] = await simulation.form(2);
    const error = await simulation.clock.settle(errorOf(withOptions(caller.pool(WORKERS), { timeoutMs: 300 }).work()));
    const message = expect.stringMatching(/"workers" .* 300 ms: no actor is registered under this key/);
    expect(error).toMatchObject({ code: "TIMED_OUT", message });
    expect(isSafeToRepeat(error)).toBe(true);
  });

  it("limits the calls that wait, and fails them when the system shuts down", async () => {
    await using simulation = new Simulation({
      configure: ({ singletons }) => void Object.assign(singletons, { bufferSize: 2 }),
    });
    const [, caller] = await simulation.form(2);
    const pool = withOptions(caller.pool(WORKERS), { timeoutMs: Infinity });
    const counts = outcomes(3, () => pool.work(), 3);
    await simulation.clock.settle(caller.shutdown());
    expect(await simulation.clock.settle(counts)).toEqual({ MAILBOX_FULL: 1, SHUT_DOWN: 2 });
    await expect(pool.work()).rejects.toMatchObject({ code: "SHUT_DOWN" });
  });

  it("counts the time that a call has waited towards its timeout", async () => {
    await using simulation = new Simulation();
    const [caller, host] = await simulation.form(2);
    const call = errorOf(withOptions(caller.pool(WORKERS), { timeoutMs: 1_000 }).work());
    await simulation.clock.advance(600);
    hire(host, "late").desk.workMs = 600;
    const message = expect.stringContaining("within 1000 ms");
    expect(await simulation.clock.settle(call)).toMatchObject({ code: "TIMED_OUT", message });
  });
});

describe("a pool", () => {
  it("sends no calls to an unreachable node, and uses it again when it is back", async () => {
    await using world = await staffed();
    const { caller, clock, simulation } = world;
    const run = () => clock.settle(outcomes(30, () => caller.pool(WORKERS).work()));
    await run();
    await cutOff(world);
    expect(caller.receptionist.lookup(WORKERS)).toHaveLength(3);
    expect(await run()).toEqual({ b: 15, c: 15 });
    simulation.network.heal();
    await clock.advance(10_000);
    expect(await run()).toEqual({ a: 10, b: 10, c: 10 });
  });

  it("sends no calls to a killed process that is still listed, and fails only the call on the wire", async () => {
    await using world = await staffed();
    const { a, caller, clock, simulation } = world;
    const pool = withOptions(caller.pool(WORKERS), { timeoutMs: 120_000 });
    a.desk.workMs = 100;
    const first = outcomes(3, () => pool.work(), 3);
    await clock.advance(50);
    simulation.kill(a.system);
    await clock.advance(20);
    expect(await clock.settle(outcomes(30, () => pool.work(), 30))).toEqual({ b: 15, c: 15 });
    expect(caller.receptionist.lookup(WORKERS)).toHaveLength(3);
    caller.cluster.down(a.system.cluster.self);
    expect(await clock.settle(first)).toEqual({ NODE_DOWN: 1, b: 1, c: 1 });
  });

  it("avoids a node from the moment its connection is lost, also with calls that were not sent yet", async () => {
    await using world = await staffed();
    const { a, b, c, caller, clock, simulation } = world;
    const [here, there] = [caller.cluster.self, a.system.cluster.self];
    const pool = withOptions(caller.pool(WORKERS), { timeoutMs: 120_000 });
    const heal = simulation.network.cut([here.host], [there.host]);
    // Its share is more than a connection takes without an acknowledgement.
    const large = outcomes(45, () => pool.work(Buffer.alloc(500_000)), 45);
    await clock.advance(100);
    const handled = () => b.desk.jobs.length + c.desk.jobs.length;
    expect(handled()).toBe(30);
    simulation.network.breakConnections(here.host, there.host);
    await clock.advance(100);
    expect(handled()).toBeGreaterThan(30);
    // Without a connection, the node must not even get the calls for which it is the least loaded.
    expect(await clock.settle(outcomes(90, () => pool.work(), 90))).toEqual({ b: 45, c: 45 });
    expect(caller.cluster.membership.get(there.id)?.reachability).toBe("reachable");
    heal();
    expect(Object.keys(await clock.settle(large)).sort()).toEqual(["a", "b", "c"]);
  });

  it("handles each call once while connections break", async () => {
    await using world = await staffed();
    const { a, b, c, caller, clock, simulation } = world;
    const calls: Promise<string>[] = [];
    for (let job = 0; job < 300; job++) {
      calls.push(caller.pool(WORKERS).work(job));
      if (job % 10 === 0) simulation.network.breakConnections(caller.cluster.self.host, a.system.cluster.self.host);
      if (job % 4 === 0) await clock.advance(1);
    }
    await clock.settle(Promise.all(calls));
    await clock.advance(5_000);
    const jobs = [a, b, c].flatMap(({ desk }) => desk.jobs as number[]);
    expect(jobs.sort((one, other) => one - other)).toEqual(calls.map((_, job) => job));
  });

  it("moves calls that wait for room in a connection when their node becomes unreachable", async () => {
    await using world = await staffed();
    const { a, b, c, caller, clock, simulation } = world;
    await clock.settle(Promise.all([b, c].map(({ ref, system }) => stopActor(system, ref))));
    await clock.advance(1_000);
    const pool = withOptions(caller.pool(WORKERS), { timeoutMs: 120_000 });
    const unreachable = cutOff(world);
    const counts = outcomes(20, (job) => pool.work([job, Buffer.alloc(500_000)]), 20);
    const spare = hire(b.system, "spare");
    await unreachable;
    await clock.advance(1_000);
    expect(spare.desk.jobs.length).toBeGreaterThan(0);
    simulation.network.heal();
    expect(await clock.settle(counts)).toEqual({ a: 20 - spare.desk.jobs.length, spare: spare.desk.jobs.length });
    await clock.advance(5_000);
    expect(a.desk.jobs.length + spare.desk.jobs.length).toBe(20);
  });

  it("repeats the calls that wait in the mailbox of an actor that stops", async () => {
    await using world = await staffed();
    const { a, caller, clock } = world;
    a.desk.workMs = 100;
    const counts = outcomes(9, () => caller.pool(WORKERS).work(), 9);
    await clock.advance(50);
    await clock.settle(stopActor(a.system, a.ref));
    expect(await clock.settle(counts)).toEqual({ a: 1, b: 4, c: 4 });
  });

  it("tries each actor once if all mailboxes are full, and then fails with MAILBOX_FULL", async () => {
    await using world = await staffed({ mailboxSize: 1 });
    const { a, b, c, caller, clock } = world;
    for (const { desk } of [a, b, c]) desk.workMs = 100;
    const direct = [a.ref.work(), a.ref.work()];
    const counts = await clock.settle(outcomes(6, () => caller.pool(WORKERS).work(), 6));
    expect(counts).toEqual({ b: 2, c: 2, MAILBOX_FULL: 2 });
    await clock.settle(Promise.all(direct));
    const busy = [a.ref.work(), a.ref.work()];
    await clock.advance(1);
    const ask = (job: number) => caller.pool(WORKERS).work(job);
    expect(await clock.settle(outcomes(4, ask, 4))).toEqual({ b: 2, c: 2 });
    await clock.settle(Promise.all(busy));
  });

  it("does not repeat a call whose method has thrown, even if it is idempotent", async () => {
    await using world = await staffed();
    const desks = [world.a.desk, world.b.desk, world.c.desk];
    for (const desk of desks) desk.isBroken = true;
    const error = await world.clock.settle(errorOf(world.caller.pool(WORKERS, { idempotent: true }).work("job")));
    expect(error).toMatchObject({ code: "REMOTE_ERROR" });
    expect(desks.flatMap(({ jobs }) => jobs)).toEqual(["job"]);
  });

  it("skips a leaving node while its actor still runs", async () => {
    await using world = await staffed();
    const { a, caller, clock } = world;
    const handover = Promise.withResolvers<void>();
    actorsOf(a.system).onLeave(() => handover.promise);
    const left = a.system.shutdown();
    await clock.until(() => caller.cluster.membership.get(a.system.cluster.self.id)?.status === "leaving", 5_000);
    expect(await clock.settle(outcomes(30, () => caller.pool(WORKERS).work()))).toEqual({ b: 15, c: 15 });
    handover.resolve();
    await clock.settle(left);
  });

  it("handles each call once in a rolling restart", async () => {
    await using world = await staffed();
    const { a, b, c, caller, clock, simulation } = world;
    const desks = [a.desk, b.desk, c.desk];
    for (const desk of desks) desk.workMs = 20;
    let made = 0;
    let isOver = false;
    const load = Array.from({ length: 8 }, async () => {
      while (!isOver) await caller.pool(WORKERS).work(made++);
    });
    for (const { system } of [a, b, c]) {
      await clock.settle(system.shutdown());
      const next = await simulation.start();
      const { desk } = hire(next, "next");
      desk.workMs = 20;
      desks.push(desk);
      await simulation.join([next], caller);
      await clock.until(() => desk.jobs.length > 0, 10_000, "that the new worker gets calls");
    }
    isOver = true;
    await clock.settle(Promise.all(load));
    const jobs = desks.flatMap((desk) => desk.jobs);
    expect([jobs.length, new Set(jobs).size]).toEqual([made, made]);
  });
});

describe("an idempotent call of a pool", () => {
  it("goes to another actor when its node becomes unreachable, while other methods wait", async () => {
    await using world = await staffed({ reentrant: true });
    const { a, caller, clock, simulation } = world;
    a.desk.workMs = 100;
    const run = (idempotent: ("work" | "count")[]) =>
      outcomes(3, () => withOptions(caller.pool(WORKERS, { idempotent }), { timeoutMs: 120_000 }).work(), 3);
    const [repeated, kept] = [run(["work"]), run(["count"])];
    await clock.advance(50);
    expect(a.desk.jobs).toHaveLength(2);
    await cutOff(world);
    expect(Object.keys(await clock.settle(repeated)).sort()).toEqual(["b", "c"]);
    simulation.network.heal();
    expect(await clock.settle(kept)).toEqual({ a: 1, b: 1, c: 1 });
  });

  it("crashes at most three nodes, and its error says that it may have been handled", async () => {
    await using simulation = new Simulation();
    const [caller, ...hosts] = await simulation.form(8);
    const desks = hosts.map((host) => {
      const { desk } = hire(host, "worker");
      desk.workMs = 100;
      desk.onJob = () => simulation.clock.schedule(1, () => simulation.kill(host));
      return desk;
    });
    await simulation.clock.advance(1_000);
    const pool = withOptions(caller.pool(WORKERS, { idempotent: true }), { timeoutMs: 120_000 });
    const error = await simulation.clock.settle(errorOf(pool.work("poison")));
    expect(desks.flatMap(({ jobs }) => jobs)).toHaveLength(3);
    expect([error, isSafeToRepeat(error)]).toMatchObject([{ code: "NODE_DOWN" }, false]);
  });

  it("is not safe to repeat if it times out while it waits for a second actor", async () => {
    await using simulation = new Simulation();
    const [caller, , host] = await simulation.form(3);
    hire(host, "only").desk.workMs = 1_000;
    const call = errorOf(withOptions(caller.pool(WORKERS, { idempotent: true }), { timeoutMs: 30_000 }).work());
    await simulation.clock.advance(500);
    simulation.kill(host);
    const error = await simulation.clock.settle(call);
    const message = expect.stringContaining("may have been handled");
    expect([error, isSafeToRepeat(error)]).toMatchObject([{ code: "TIMED_OUT", message }, false]);
  });
});
