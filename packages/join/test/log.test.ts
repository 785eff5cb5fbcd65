import { DiscoveryError } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { REJECTION_PACE } from "../src/index.js";
import { ManualDiscovery } from "./support/manual-discovery.js";
import { A, B, C, SchedulerWorld } from "./support/scheduler-world.js";

const entry = (level: string, words: string, details: object) => ({
  level,
  message: expect.stringContaining(words),
  details,
});

describe("the log of attempts", () => {
  it("has each attempt, a failure at its first occurrence, and the success", async () => {
    const world = await new SchedulerWorld({ backoff: { delayMs: () => 9.6 } }).start(A);
    for (const step of [() => world.refuse(A), () => world.refuse(A), () => world.reject(A, "BUSY", "later")]) {
      await step();
      await world.clock.advance(10);
    }
    await world.accept(A, "node-a");
    const trying = entry("debug", "trying", { endpoint: A });
    const failed = (level: string, failures: number, how: object) =>
      entry(level, "could not join", { endpoint: A, failures, retryInMs: 10, ...how });
    const refused = { code: "ECONNREFUSED", reason: expect.stringContaining("ECONNREFUSED"), answered: false };
    expect(world.log).toEqual([
      ...[trying, failed("info", 1, refused), trying, failed("debug", 2, refused)],
      ...[trying, failed("warn", 3, { code: "BUSY", reason: "later", answered: true })],
      ...[trying, entry("info", "joined", { endpoint: A, nodeId: "node-a" })],
    ]);
  });

  it("warns of no rejection that a healthy cluster gives, and of all others", async () => {
    const quiet = [];
    for (const code of Object.keys(REJECTION_PACE)) {
      const world = await new SchedulerWorld().start(A);
      await world.reject(A, code);
      if (world.log.at(-1)?.level !== "warn") quiet.push(code);
    }
    expect(quiet.sort().join(" ")).toBe(
      "NODE_DOWN NODE_LEAVING TOMBSTONED TOO_MANY_HANDSHAKES UNVERIFIED WRONG_TARGET",
    );
  });

  it("says at the level debug that an endpoint is this node", async () => {
    const world = await new SchedulerWorld().start(A);
    world.joiner.attemptOn(A).answer({ kind: "self" });
    await promisesSettled();
    expect(world.log.at(-1)).toEqual(entry("debug", "this node", { endpoint: A }));
  });

  it("warns of a peer that has responded without becoming a member", async () => {
    const world = await new SchedulerWorld().start(A);
    world.joiner.attemptOn(A).answer({ kind: "joined", nodeId: "node-a" });
    await promisesSettled();
    const details = { code: "NOT_A_MEMBER", reason: expect.stringContaining("node-a"), answered: true };
    expect(world.log.at(-1)).toMatchObject({ level: "warn", details });
  });

  it("warns of endpoints that are left out whenever their number changes", async () => {
    const world = await new SchedulerWorld({ maxEndpoints: 1 }).start(A);
    for (const listing of [[A, B], [A, C], [A, B, C], [A]]) await world.list(...listing);
    expect(world.log.filter(({ level }) => level === "warn")).toEqual(
      [1, 2].map((leftOut) => entry("warn", "maxEndpoints", { leftOut, tracked: 1 })),
    );
  });

  it.each([
    ["backoff", "BUSY", 10],
    ["permanentBackoff", "WRONG_SYSTEM", 30_000],
  ])("names a %s that returns no number, whose own default then applies", async (name, code, nextRetryInMs) => {
    const world = await new SchedulerWorld({ [name]: { delayMs: () => Number.NaN }, random: () => 0.5 }).start(A);
    await world.reject(A, code);
    const err = expect.objectContaining({ message: expect.stringContaining("milliseconds") });
    expect(world.log).toContainEqual(entry("warn", `${name}.delayMs`, { err }));
    expect(world.explain(A)).toMatchObject({ nextRetryInMs });
  });
});

describe("the problems of a discovery", () => {
  async function reporting() {
    const discovery = new ManualDiscovery();
    const subscribe = discovery.subscribe.bind(discovery);
    const session = { report(_: DiscoveryError) {} };
    discovery.subscribe = (request) => {
      Object.assign(session, request);
      return subscribe(request);
    };
    const world = await new SchedulerWorld({ discovery, random: () => 0.5 }).start();
    return { discovery, session, world };
  }

  it("are logged with their code, and so is the recovery, once", async () => {
    const { discovery, world } = await reporting();
    discovery.fail(new DiscoveryError("UNAVAILABLE", "down"));
    await world.clock.advance(500);
    discovery.list([{ host: "10.0.0.1", port: 7337 }]);
    await promisesSettled();
    expect(world.log).toEqual([
      entry("warn", "down", { discovery: "manual", code: "UNAVAILABLE" }),
      entry("info", "recovered", { discovery: "manual" }),
    ]);
  });

  it("are explained in each state, with only the fields that apply", async () => {
    const idle = new SchedulerWorld({ discovery: new ManualDiscovery() }).scheduler.explain().discovery;
    expect(idle).toStrictEqual({ name: "manual", state: "idle", problems: 0, failures: 0 });
    const { discovery, session, world } = await reporting();
    session.report(new DiscoveryError("TIMED_OUT", "slow"));
    discovery.fail(new DiscoveryError("UNAVAILABLE", "down"));
    await world.clock.advance(100.6);
    expect(world.scheduler.explain().discovery).toStrictEqual({
      name: "manual",
      state: "retrying",
      listed: 0,
      listingAgeMs: 101,
      problems: 1,
      failures: 1,
      retryInMs: 400,
      lastError: { code: "UNAVAILABLE", message: "down" },
      lastProblem: { code: "TIMED_OUT", message: "slow" },
    });
  });

  it.each([
    ["UNAVAILABLE", true],
    ["MALFORMED_RECORD", false],
  ] as const)("with the code %s are logged with their cause: %s", async (code, hasCause) => {
    const { session, world } = await reporting();
    session.report(new DiscoveryError(code, "failed", { cause: new Error("the cause") }));
    expect(world.log.map(({ message }) => message.includes("the cause"))).toEqual([hasCause]);
  });

  it.each([
    [99, "debug"],
    [100, "warn"],
  ])("that return after %i others are logged at the level %s", async (others, level) => {
    const { session, world } = await reporting();
    for (const number of [...Array(others + 1).keys(), 0]) session.report(new DiscoveryError("TIMED_OUT", `${number}`));
    expect(world.log.at(-1)?.level).toBe(level);
  });

  it("include an error of the listener for listings", async () => {
    const world = new SchedulerWorld();
    world.scheduler.start(() => JSON.parse("no JSON"));
    await promisesSettled();
    expect(world.scheduler.explain().discovery).toMatchObject({ state: "live", problems: 1 });
  });
});
