import { AsyncLocalStorage } from "node:async_hooks";
import { inspect } from "node:util";
import { describe, expect, expectTypeOf, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorRef, type CallInterceptor, carry, stopActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { errorOf, hire, outcomes, staffed, WORKERS, Worker } from "../../support/workers.js";

async function read(stream: AsyncIterable<number>): Promise<number[]> {
  const values: number[] = [];
  for await (const value of stream) values.push(value);
  return values;
}

describe("a stream of a pool", () => {
  it("comes from one actor, and the next one from another", async () => {
    await using world = await staffed();
    const { a, b, c, caller, clock } = world;
    for (const _ of "abc") expect(await clock.settle(read(caller.pool(WORKERS).count(3)))).toEqual([1, 2, 3]);
    for (const { desk } of [a, b, c]) expect(desk.jobs).toEqual(["count to 3"]);
  });

  it("waits for the first actor, also if an async function has returned it", async () => {
    await using simulation = new Simulation();
    const [caller, host] = await simulation.form(2);
    const pool = caller.pool(WORKERS);
    const streams = Promise.all([read(pool.count(2)), (async () => pool.count(3))().then(read)]);
    await simulation.clock.advance(500);
    const { desk } = hire(host, "first");
    expect((await simulation.clock.settle(streams)).map(String)).toEqual(["1,2", "1,2,3"]);
    expect(desk.jobs).toHaveLength(2);
  });

  it("fails with TIMED_OUT if no actor comes", async () => {
    await using simulation = new Simulation();
    const [caller] = await simulation.form(2);
    const error = await simulation.clock.settle(errorOf(read(caller.pool(WORKERS).count(1))));
    expect(error).toMatchObject({ code: "TIMED_OUT", method: "count" });
  });
});

describe("the signal of a call of a pool", () => {
  it("aborts the call on the actor, and the call is not repeated", async () => {
    await using world = await staffed();
    const desks = [world.a.desk, world.b.desk, world.c.desk];
    for (const desk of desks) desk.workMs = 500;
    const controller = new AbortController();
    const pool = withOptions(world.caller.pool(WORKERS, { idempotent: true }), { signal: controller.signal });
    const call = errorOf(pool.work("job"));
    await world.clock.advance(100);
    controller.abort("enough");
    await world.clock.advance(1_000);
    expect(await call).toBe("enough");
    expect([desks.flatMap(({ jobs }) => jobs), desks.flatMap(({ aborted }) => aborted)]).toEqual([["job"], ["job"]]);
  });

  it("ends the wait for an actor at once", async () => {
    await using simulation = new Simulation();
    const [caller] = await simulation.form(2);
    const controller = new AbortController();
    const call = errorOf(withOptions(caller.pool(WORKERS), { signal: controller.signal }).work());
    controller.abort("enough");
    expect(await call).toBe("enough");
  });
});

describe("a call of a pool that waits, is refused and is repeated", () => {
  it("passes the interceptors once, keeps its context, and is counted once", async () => {
    const tenant = new AsyncLocalStorage<string>();
    const seen: string[] = [];
    const watcher: CallInterceptor = { call: (call, next) => next().then(() => seen.push(call.actor)) };
    const interceptors = [carry("tenant", tenant), watcher];
    await using simulation = new Simulation({
      configure: ({ actors }) => void Object.assign(actors, { interceptors }),
    });
    const { clock } = simulation;
    const [caller, host] = await simulation.form(2);
    const counted = countCalls(caller);
    const calls = ["red", "blue"].map((name) => tenant.run(name, () => caller.pool(WORKERS).work()));
    const first = hire(host, "first");
    first.desk.workMs = 500;
    await clock.until(() => first.desk.jobs.length === 1, 5_000);
    await clock.settle(stopActor(host, first.ref));
    const tenants: unknown[] = [];
    hire(host, "second").desk.onJob = () => tenants.push(tenant.getStore());
    await clock.settle(Promise.all(calls));
    expect({ seen, tenants, counted }).toEqual({ seen: ["first", "second"], tenants: ["blue"], counted: ["ok", "ok"] });
  });

  it("is counted once without interceptors too", async () => {
    await using world = await staffed();
    const { a, caller, clock } = world;
    const counted = countCalls(caller);
    a.desk.workMs = 100;
    const calls = outcomes(9, () => caller.pool(WORKERS).work(), 9);
    await clock.advance(50);
    await clock.settle(Promise.all([stopActor(a.system, a.ref), calls]));
    expect(counted).toEqual(Array(9).fill("ok"));
  });

  function countCalls(system: Parameters<typeof actorsOf>[0]): string[] {
    const counted: string[] = [];
    const succeeded = () => void counted.push("ok");
    const tally = { succeeded, failed: () => void counted.push("failed"), ofAttempt: { succeeded, failed() {} } };
    actorsOf(system).observeCalls({ now: () => 0, method: () => expect.unreachable(), made: () => tally });
    return counted;
  }
});

describe("the reference to a pool", () => {
  it("has the type of a reference to its actors, and rejects invalid options", async () => {
    await using simulation = new Simulation();
    const system = await simulation.start();
    expectTypeOf(system.pool(WORKERS, { idempotent: ["work"] })).toEqualTypeOf<ActorRef<Worker>>();
    // @ts-expect-error: the actors have no such method
    system.pool(WORKERS, { idempotent: ["rest"] });
    // @ts-expect-error: the option is misspelled
    expect(() => system.pool(WORKERS, { preferzone: true })).toThrow(/Did you mean preferZone/);
    // @ts-expect-error: an object has no stable hash
    expect(() => system.pool(WORKERS, { affinity: {} })).toThrow(/affinity must be a string or a number/);
    // @ts-expect-error: a class is not a key
    expect(() => system.pool(Worker)).toThrow(/pool needs a key/);
  });

  it("can be awaited, printed, and given to frameworks that look for hooks", async () => {
    await using simulation = new Simulation();
    const system = await simulation.start();
    const pool = system.pool(WORKERS);
    expect((await Promise.resolve(pool)) === pool).toBe(true);
    expect(`${pool}`).toMatch(/\$pool\.workers$/);
    expect(() => inspect(pool)).not.toThrow();
    for (const name of ["onModuleInit", "getter"]) expect(Reflect.get(pool, name)).toBeUndefined();
  });

  it("cannot be sent to another node", async () => {
    await using world = await staffed();
    const pool = world.caller.pool(WORKERS);
    const error = await world.clock.settle(errorOf(pool.work({ pool })));
    expect(error).toMatchObject({
      code: "NOT_SENDABLE",
      message: expect.stringContaining("pool: a pool cannot be sent"),
    });
  });
});
