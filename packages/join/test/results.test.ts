import { parseEndpoint } from "@rollcall/core/adapter";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { isJoinError, JoinError, type JoinOutcome } from "../src/index.js";
import { A, B, C, D, SchedulerWorld } from "./support/scheduler-world.js";

describe("the result of a joiner", () => {
  it.each<[string, object | Error, code: string, reason: string]>([
    ["no node id", { kind: "joined" }, "INVALID_OUTCOME", "JoinOutcome"],
    ["an empty node id", { kind: "joined", nodeId: "" }, "INVALID_OUTCOME", "JoinOutcome"],
    ["an unknown kind", { kind: "maybe" }, "INVALID_OUTCOME", "JoinOutcome"],
    ["a code of 64 characters", { kind: "rejected", code: "X".repeat(64), reason: 7 }, "X".repeat(64), "7"],
    ["an error without a code", new Error("lost"), "NO_ANSWER", "lost"],
    ["an error with an empty code", Object.assign(new Error("lost"), { code: "" }), "NO_ANSWER", "lost"],
    ["an error with a number as its code", Object.assign(new Error("lost"), { code: 14 }), "NO_ANSWER", "lost"],
    ["a longer code", Object.assign(new Error("lost"), { code: "X".repeat(65) }), `${"X".repeat(63)}…`, "lost"],
  ])("with %s is explained with the right code and reason", async (_, result, lastCode, reason) => {
    const world = await new SchedulerWorld().start(A);
    if (result instanceof Error) world.joiner.attemptOn(A).fail(result);
    else world.joiner.attemptOn(A).answer(result as JoinOutcome);
    await promisesSettled();
    expect(world.explain(A)).toMatchObject({ lastCode, lastReason: expect.stringContaining(reason) });
  });

  it("is counted by its code, for the first 50 codes", async () => {
    const world = await new SchedulerWorld({ backoff: { delayMs: () => 0 } }).start(A);
    const codes = Array.from({ length: 50 }, (_, at) => `CODE_${at}`);
    for (const code of [...codes, "FURTHER", "LAST", "CODE_0"]) await world.reject(A, code);
    const failures = { ...Object.fromEntries(codes.map((code) => [code, 1])), CODE_0: 2, OTHER: 2 };
    expect(world.scheduler.explain().totals).toEqual({ attempts: 54, failures });
  });
});

describe("the error of an explicit request", () => {
  const OTHER = parseEndpoint(B);

  it.each<[string, (world: SchedulerWorld) => Promise<unknown>, object, words: RegExp]>([
    [
      "GAVE_UP",
      ({ scheduler }) => scheduler.join(parseEndpoint(A), { maxAttempts: 1 }),
      { endpoint: A, attempts: 1, lastCode: "ECONNREFUSED" },
      /10\.0\.0\.10:7337 in 1 attempt\..*ECONNREFUSED: .*connect/,
    ],
    ["TOO_MANY_ENDPOINTS", ({ scheduler }) => scheduler.join(OTHER), { endpoint: B }, /Raise maxEndpoints/],
    [
      "STOPPED",
      ({ scheduler }) => scheduler[Symbol.asyncDispose]().then(() => scheduler.join(OTHER)),
      { endpoint: B },
      /10\.0\.0\.11:7337.*stopped/,
    ],
    ["INVALID_ENDPOINT", ({ scheduler }) => scheduler.join(null as never), {}, /null.*a host and a port/],
    ["INVALID_OPTION", ({ scheduler }) => scheduler.join(OTHER, { tries: 1 } as never), {}, /join.*tries/],
    ["INVALID_OPTION", ({ scheduler }) => scheduler.join(OTHER, { maxAttempts: 1.5 }), {}, /maxAttempts.*1\.5/],
  ])("with the code %s has its fields, and names the cause", async (code, request, fields, words) => {
    const world = new SchedulerWorld({ maxEndpoints: 1 });
    world.refuseAll();
    const error = await request(await world.start(A)).catch((thrown) => thrown);
    expect(error).toMatchObject({ name: "JoinError", code, message: expect.stringMatching(words), ...fields });
    expect([isJoinError(error), "cause" in Object(error)]).toEqual([true, false]);
  });

  it("is recognized from another copy of the package, unlike anything else", () => {
    const ofOtherCopy = { [Symbol.for("@rollcall/join.JoinError")]: true };
    const values = [ofOtherCopy, new Error("other"), { name: "JoinError" }, null, undefined];
    expect(values.filter(isJoinError)).toEqual([ofOtherCopy]);
  });

  it("keeps a given cause", () => {
    expect(new JoinError("STOPPED", "stopped", { cause: "signal" }).cause).toBe("signal");
  });
});

describe("the whole explanation", () => {
  it("has a requested endpoint, and no discovery if there is none", async () => {
    const world = await new SchedulerWorld({ discovery: undefined }).start();
    void world.scheduler.join(parseEndpoint(A)).catch(() => {});
    expect(world.scheduler.explain()).toStrictEqual({
      situation: { code: "TRYING", message: expect.stringContaining("1 endpoint ") },
      members: 1,
      attemptsUnderWay: 1,
      maxConcurrentJoins: 3,
      leftOut: 0,
      totals: { attempts: 1, failures: {} },
      endpoints: [{ endpoint: A, state: "attempting", listed: false, requested: true, attempts: 1 }],
    });
  });

  it("has the id of a listed endpoint, and the time that it has to join by itself", async () => {
    const world = await new SchedulerWorld({ random: () => 0, spreadMs: 700 }).start();
    world.membership.add("peer", B);
    world.discovery.set([{ ...parseEndpoint(A), id: "new" }]);
    await world.clock.advance(100.5);
    expect(world.scheduler.explain().endpoints).toStrictEqual([
      { endpoint: A, id: "new", state: "waiting", listed: true, requested: false, attempts: 0, nextRetryInMs: 600 },
    ]);
  });

  it.each<[string[], RegExp]>([
    [["W"], /^1 of 4 endpoints failed; one rejected this node: \S+10:7337 W \(because\)\.$/],
    [["W", "W"], /^2 of 4 endpoints failed; 2 rejected this node: \S+10:7337 W \(because\)\.$/],
    [["W", "X", "Y", "Z"], /: \S+ W \(because\); \S+ X \(because\); \S+ Y \(because\)\.$/],
  ])("names, of the rejections %j, the first endpoint of at most three codes", async (codes, message) => {
    const endpoints = [A, B, C, D];
    const world = await new SchedulerWorld({ maxConcurrentJoins: 4 }).start(...endpoints);
    for (const [at, code] of codes.entries()) await world.reject(String(endpoints[at]), code);
    expect(world.scheduler.explain().situation).toEqual({ code: "REJECTED", message: expect.stringMatching(message) });
  });

  it.each([
    [false, /members\. Nothing has been listed, .*down.*\(UNAVAILABLE\)\.$/],
    [true, /members\. The listing is 42 s old, .*down.*\(UNAVAILABLE\)\.$/],
  ])("says that the discovery fails until it recovers (after a listing: %s)", async (hasListed, message) => {
    const world = new SchedulerWorld();
    world.membership.add("peer", B);
    if (hasListed) await world.start();
    world.discovery.outage(new Error("down"));
    world.scheduler.start();
    await world.clock.advance(42_400);
    expect(world.scheduler.explain().situation).toEqual({ code: "JOINED", message: expect.stringMatching(message) });
    world.discovery.recover();
    await world.clock.advance(60_000);
    expect(world.scheduler.explain().situation.message).toMatch(/2 members\.$/);
  });
});
