import { parseEndpoint } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { JOIN_SITUATIONS } from "../src/join-explanation.js";
import { A, B, C, D, SchedulerWorld } from "./support/scheduler-world.js";

describe("explain() for endpoints", () => {
  it("explain() has the state, the attempts, the last rejection and the next retry of an endpoint", async () => {
    const world = await new SchedulerWorld({ random: () => 0.5, maxConcurrentJoins: 2 }).start(A, B, C, D);
    const [first, second] = world.joiner.tried as [string, string];
    await world.reject(first, "WRONG_SYSTEM", 'this is "billing"');
    await world.refuse(second);
    await world.clock.advance(4);
    expect(world.explain(first)).toEqual({
      endpoint: first,
      state: "backing-off",
      listed: true,
      requested: false,
      attempts: 1,
      lastCode: "WRONG_SYSTEM",
      lastReason: 'this is "billing"',
      lastAnswered: true,
      nextRetryInMs: 29_996,
    });
    expect(world.explain(second)).toMatchObject({ lastCode: "ECONNREFUSED", lastAnswered: false, nextRetryInMs: 6 });
    for (const endpoint of world.joiner.tried.slice(2)) expect(world.stateOf(endpoint)).toBe("attempting");
    expect(world.scheduler.explain()).toMatchObject({ attemptsUnderWay: 2, maxConcurrentJoins: 2 });
  });

  it("explain() shows that an endpoint waits for other attempts to end", async () => {
    const world = await new SchedulerWorld({ maxConcurrentJoins: 1 }).start(A, B);
    const waiting = A === world.joiner.tried[0] ? B : A;
    expect(world.explain(waiting)).toMatchObject({ state: "waiting", attempts: 0, nextRetryInMs: 0 });
  });

  it("explain() has the node id of a joined endpoint", async () => {
    const world = await new SchedulerWorld().start(A);
    await world.refuse(A);
    await world.clock.advance(100);
    await world.accept(A, "node-a");
    expect(world.explain(A)).toEqual({
      endpoint: A,
      state: "joined",
      listed: true,
      requested: false,
      nodeId: "node-a",
      attempts: 2,
    });
  });

  it("explain() has the age of the listing and the error of a failing discovery", async () => {
    const world = await new SchedulerWorld().start(A);
    world.discovery.outage(new Error("the registry is down"));
    await promisesSettled();
    await world.clock.advance(42_000);
    expect(world.scheduler.explain().discovery).toMatchObject({
      name: "memory(test)",
      state: "retrying",
      listed: 1,
      listingAgeMs: 42_000,
      lastError: { code: "UNAVAILABLE", message: expect.stringContaining("the registry is down") },
    });
  });

  it("explain() returns plain data", async () => {
    const world = await new SchedulerWorld().start(A, B);
    await world.reject(A, "WRONG_SYSTEM");
    const explanation = world.scheduler.explain();
    expect(JSON.parse(JSON.stringify(explanation))).toEqual(explanation);
  });
});

describe("explain() for a node without other members", () => {
  type Step = (world: SchedulerWorld) => unknown;
  const cases: [
    keyof typeof JOIN_SITUATIONS,
    string,
    Step,
    Partial<ConstructorParameters<typeof SchedulerWorld>[0]>?,
  ][] = [
    ["NOT_STARTED", "has not been started", () => {}],
    ["STOPPED", "has been stopped", (world) => world.scheduler.stop()],
    ["NO_DISCOVERY", "Set settings.discovery", (world) => world.start(), { discovery: undefined }],
    ["DISCOVERY_PENDING", "Waiting for the first listing of memory(test)", (world) => void world.scheduler.start()],
    [
      "DISCOVERY_FAILING",
      "the registry is down",
      (world) => {
        world.discovery.outage(new Error("the registry is down"));
        return world.start();
      },
    ],
    ["NOTHING_LISTED", "memory(test) lists no endpoints.", (world) => world.start()],
    ["TRYING", "Trying 2 endpoints", (world) => world.start(A, B)],
    [
      "ONLY_SELF_LISTED",
      "lists only this node",
      async (world) => {
        await world.start(A);
        world.joiner.attemptOn(A).answer({ kind: "self" });
        await promisesSettled();
      },
    ],
    [
      "REJECTED",
      `2 of 3 endpoints failed; one rejected this node: ${A} WRONG_SYSTEM (this is "billing").`,
      async (world) => {
        await world.start(A, B, C);
        await world.reject(A, "WRONG_SYSTEM", 'this is "billing"');
        await world.refuse(B);
      },
    ],
    [
      "UNREACHABLE",
      `1 of 1 endpoint failed without a response: ${A} ECONNREFUSED (connect ECONNREFUSED ${A}).`,
      async (world) => {
        await world.start(A);
        await world.refuse(A);
      },
    ],
    [
      "JOINED",
      "a cluster of 2 members. Nothing has been listed, because the discovery fails: memory(test)",
      async (world) => {
        world.discovery.outage();
        await world.start();
        void world.scheduler.join(parseEndpoint(A));
        await promisesSettled();
        await world.accept(A);
      },
    ],
    [
      "JOINED",
      "a cluster of 2 members. The listing is 3 s old, because the discovery fails: memory(test)",
      async (world) => {
        await world.start(A);
        await world.accept(A);
        world.discovery.outage();
        await promisesSettled();
        await world.clock.advance(3000);
      },
    ],
  ];

  it.each(cases)("the situation is %s, with the message: %s", async (code, text, arrange, options = {}) => {
    const world = new SchedulerWorld(options);
    await arrange(world);
    const { situation } = world.scheduler.explain();
    expect(situation.code).toBe(code);
    expect(situation.message).toContain(text);
  });

  it("the tests cover all situations", () => {
    expect([...new Set(cases.map(([code]) => code))].toSorted()).toEqual(Object.keys(JOIN_SITUATIONS).toSorted());
  });
});
