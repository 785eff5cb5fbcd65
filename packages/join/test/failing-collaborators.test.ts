import { describe, expect, it } from "vitest";
import { A, B, SchedulerWorld } from "./support/scheduler-world.js";

// A rejection without a handler fails the test run, as it would end a process.
const failures: [how: string, fail: () => never][] = [
  [
    "throws",
    () => {
      throw new Error("out of order");
    },
  ],
  ["rejects", () => Promise.reject(new Error("out of order")) as never],
  ["returns nothing", () => undefined as never],
];

const warnings = (world: SchedulerWorld) =>
  world.log.filter(({ level }) => level === "warn").map(({ message }) => message);

describe.each(failures)("a function of the program that %s", (_, fail) => {
  it("a backoff that fails is logged once, and the default backoff applies", async () => {
    const world = await new SchedulerWorld({ backoff: { delayMs: fail } }).start(A);
    await world.refuse(A);
    expect(world.joiner.tried).toEqual([A]);
    await world.clock.advance(12);
    await world.refuse(A);
    expect(world.joiner.tried).toEqual([A, A]);
    expect(warnings(world)).toEqual(["backoff.delayMs failed, so the default backoff applies"]);
  });

  it("a policy that fails is logged once until it works again", async () => {
    let isBroken = true;
    const world = new SchedulerWorld({ policy: { choose: (candidates) => (isBroken ? fail() : candidates) } });
    await world.start(A);
    await world.clock.advance(60_000);
    expect(warnings(world)).toHaveLength(1);
    isBroken = false;
    await world.clock.advance(1_000);
    isBroken = true;
    await world.list(A, B);
    expect(warnings(world)).toHaveLength(2);
  });

  it("a logger that fails does not affect joining", async () => {
    const world = await new SchedulerWorld({ logger: { debug: fail, info: fail, warn: fail } }).start(A);
    await world.accept(A);
    expect(world.scheduler.explain()).toMatchObject({ members: 2, attemptsUnderWay: 0 });
  });
});

it("an attempt counts as failed if the error of the joiner cannot be read", async () => {
  const error = Object.defineProperty(new Error("no answer"), "code", { get: failures[0]?.[1] as () => never });
  const world = await new SchedulerWorld({ joiner: { join: () => Promise.reject(error) } }).start(A);
  expect(world.scheduler.explain().totals?.failures).toEqual({ NO_ANSWER: 1 });
});

it("a listener for listings that throws does not keep the node from joining", async () => {
  const world = new SchedulerWorld();
  world.discovery.set([A]);
  world.scheduler.start(() => {
    throw new Error("out of order");
  });
  await world.clock.advance(0);
  expect(world.joiner.tried).toEqual([A]);
});
