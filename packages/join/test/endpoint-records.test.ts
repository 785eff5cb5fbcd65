import { parseEndpoint } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { A, B, C, SchedulerWorld } from "./support/scheduler-world.js";

const request = (world: SchedulerWorld, endpoint: string, signal?: AbortSignal) =>
  void world.scheduler.join(parseEndpoint(endpoint), { signal }).catch(() => {});

describe("the record of an endpoint", () => {
  it("keeps its failures when a requested endpoint is listed, and when other endpoints come", async () => {
    const world = await new SchedulerWorld().start();
    request(world, A);
    await world.reject(A, "WRONG_SYSTEM");
    for (const listing of [[{ ...parseEndpoint(A), id: "a" }], [{ ...parseEndpoint(A), id: "a" }, B]]) {
      world.discovery.set(listing);
      await promisesSettled();
      expect(world.explain(A)).toMatchObject({ state: "backing-off", listed: true, requested: true, attempts: 1 });
    }
  });

  it("keeps its failures when it is requested during an attempt", async () => {
    const world = await new SchedulerWorld({ backoff: { delayMs: (failures) => 10 * failures } }).start(A);
    await world.refuse(A);
    await world.clock.advance(10);
    request(world, A);
    await world.refuse(A);
    expect(world.explain(A)?.nextRetryInMs).toBe(20);
  });

  it.each([{ kind: "self" }, { kind: "joined", nodeId: "peer" }] as const)(
    "forgets the result %j when the endpoint is listed with another id",
    async (outcome) => {
      const world = await new SchedulerWorld({ spreadMs: 0 }).start(A);
      world.membership.add("peer", B);
      world.joiner.attemptOn(A).answer(outcome);
      await promisesSettled();
      world.discovery.set([{ ...parseEndpoint(A), id: "new" }]);
      await promisesSettled();
      expect(world.explain(A)).toMatchObject({ state: "attempting", attempts: 1 });
    },
  );

  it.each(["succeeds", "is aborted in a backoff", "is for a member"])(
    "is dropped when its request %s, if it is not listed",
    async (how) => {
      const world = await new SchedulerWorld().start();
      const abort = new AbortController();
      if (how === "is for a member") world.membership.add("peer", A);
      request(world, A, abort.signal);
      if (how === "succeeds") await world.accept(A);
      if (how === "is aborted in a backoff") await world.refuse(A).then(() => abort.abort());
      expect(world.scheduler.explain().endpoints).toEqual([]);
    },
  );
});

describe("hasUntried", () => {
  it("is false before the start, after the stop, and without a discovery", async () => {
    const world = new SchedulerWorld();
    const states = [world.scheduler.hasUntried, (await world.start(A)).scheduler.hasUntried];
    await world.scheduler.stop();
    const without = await new SchedulerWorld({ discovery: undefined }).start();
    expect([...states, world.scheduler.hasUntried, without.scheduler.hasUntried]).toEqual([false, true, false, false]);
  });

  it("is false for a member, for an endpoint that is only requested, and during a second attempt", async () => {
    const world = new SchedulerWorld({ spreadMs: 0 });
    world.membership.add("peer", B);
    await world.start(B);
    request(world, A);
    expect(world.scheduler.hasUntried).toBe(false);
    await world.list(A, B);
    await world.refuse(A);
    await world.clock.advance(100);
    expect([world.stateOf(A), world.scheduler.hasUntried]).toEqual(["attempting", false]);
  });
});

describe("the order of requests", () => {
  it("is that of the calls, and not that of the listing", async () => {
    const policy = { choose: <T>(candidates: readonly T[]) => candidates };
    const world = await new SchedulerWorld({ maxConcurrentJoins: 1, policy }).start(A, B, C);
    for (const endpoint of [C, B]) request(world, endpoint);
    await world.reject(A, "WRONG_SYSTEM");
    expect(world.joiner.tried).toEqual([A, C]);
  });
});
