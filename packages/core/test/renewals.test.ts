import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import type { RegistrationDefinition, RegistrationRequest } from "../src/define/registration-definition.js";
import { DiscoveryError, defineDiscovery, sleep } from "../src/index.js";
import { noJitter } from "./support/world.js";

type Steps = Partial<Record<"register" | "renew" | "update" | "unregister" | "close", () => unknown>>;

const SELF = { host: "a", port: 1 };
const never = () => new Promise(() => {});
const failWith = (code: "UNAVAILABLE" | "FORBIDDEN") => () => Promise.reject(new DiscoveryError(code, "refused"));

/** A registry that records all calls with their times. A test replaces entries of `steps` to change a response. */
function registry(steps: Steps = {}, timings: Pick<RegistrationDefinition, "renewMs" | "timeoutMs"> = {}) {
  const clock = new VirtualClock();
  const events: string[] = [];
  const requests: RegistrationRequest[] = [];
  const step = (name: string) => async (_: unknown, request: RegistrationRequest) => {
    events.push(`${name} ${clock.now()}`);
    requests.push(request);
    return await steps[name as keyof Steps]?.();
  };
  const names = ["register", "unregister", ...Object.keys(steps)];
  const registration = { ...timings, ...Object.fromEntries(names.map((name) => [name, step(name)])) };
  const discovery = defineDiscovery({
    name: "acme",
    clock,
    random: noJitter,
    lookup: async () => [],
    registration: registration as RegistrationDefinition,
  });
  const problems: DiscoveryError[] = [];
  const announce = () =>
    discovery.announce(SELF, {
      report: (problem) => void problems.push(problem),
      onHealth: (isHealthy) => void events.push(isHealthy ? "healthy" : "unhealthy"),
    });
  return { announce, clock, events, problems, requests, steps };
}

describe("the renewals of a registration", () => {
  it("come about every 5 s, say nothing about the health while they succeed, and end the signal of each call", async () => {
    const { announce, clock, events, requests } = registry({ renew: () => true });
    await announce();
    await clock.advance(10_000);
    expect(events).toEqual(["register 0", "renew 4750", "renew 9500"]);
    expect(requests.map(({ signal }) => signal.aborted)).toEqual([true, true, true]);
  });

  it.each([
    [false, ["unhealthy", "register 4750", "healthy"], ["UNAVAILABLE"]],
    [undefined, ["register 4750"], []],
    [{ rowCount: 0 }, ["register 4750"], []],
    [1, [], []],
  ])("go on after the result %j with %j, and report %j", async (result, later, codes) => {
    const { announce, clock, events, problems } = registry({ renew: () => result });
    await announce();
    await clock.advance(5_000);
    expect(events).toEqual(["register 0", "renew 4750", ...later]);
    expect(problems.map(({ code }) => code)).toEqual(codes);
  });

  it("do not report a record that has expired during an outage which they have reported", async () => {
    const { announce, clock, events, problems, steps } = registry({ renew: failWith("FORBIDDEN") });
    await announce();
    await clock.advance(4_800);
    steps.renew = () => false;
    await clock.advance(1_000);
    expect(events).toEqual(["register 0", "renew 4750", "unhealthy", "renew 5000", "register 5000", "healthy"]);
    expect(problems).toMatchObject([{ code: "FORBIDDEN" }]);
  });

  it("report a lost record, and also the outage that then prevents the registration", async () => {
    const { announce, clock, problems, steps } = registry({ renew: () => false });
    await announce();
    steps.register = failWith("UNAVAILABLE");
    await clock.advance(20_000);
    expect(problems.map(({ message }) => message)).toEqual([expect.stringContaining("has lost"), "refused"]);
  });

  it.each([
    [1_000, [950, 1_200, 1_700, 2_700, 3_700]],
    [100, [95, 195, 295, 395, 495]],
  ])("back off up to a renewMs of %i while they fail", async (renewMs, times) => {
    const { announce, clock, events } = registry({ renew: failWith("UNAVAILABLE") }, { renewMs });
    await announce();
    await clock.advance(4_000);
    expect(events.filter((event) => event.startsWith("renew")).slice(0, 5)).toEqual(times.map((at) => `renew ${at}`));
  });

  it.each([
    [undefined, ["register 250"], []],
    [new Error("closed"), ["unhealthy", "register 250", "healthy"], ["acme: closed"]],
  ])("follow `lost` with the reason %s by %j", async (reason, later, messages) => {
    const { announce, clock, events, problems, requests } = registry();
    await announce();
    requests[0]?.lost(reason);
    await clock.advance(1_000);
    expect(events).toEqual(["register 0", ...later]);
    expect(problems.map(({ message }) => message)).toEqual(messages);
  });

  it("begin with the shortest delay again after a whole interval without a loss", async () => {
    const { announce, clock, events, requests } = registry();
    await announce();
    requests[0]?.lost();
    await clock.advance(6_000);
    requests[0]?.lost();
    await clock.advance(1_000);
    expect(events).toEqual(["register 0", "register 250", "register 5000", "register 6250"]);
  });

  it("report no loss after the withdrawal", async () => {
    const { announce, clock, events, problems, requests } = registry({ close() {} });
    await (await announce())[Symbol.asyncDispose]();
    requests[0]?.lost(new Error("closed"));
    await clock.advance(10_000);
    expect([events, problems]).toEqual([["register 0", "unregister 0", "close 0"], []]);
  });
});

describe("a call of a registration", () => {
  it.each([
    ["register", "the registration"],
    ["renew", "the renewal"],
    ["update", "the change of the registration"],
    ["unregister", "the removal of the registration"],
  ] as const)("to %s that hangs fails after its own timeoutMs, and is named as %s", async (name, what) => {
    const { announce, clock, problems } = registry({ renew: () => true, [name]: never }, { timeoutMs: 700 });
    const use = async () => {
      await using announcement = await announce();
      await announcement.setReady?.(false).catch((error) => problems.push(error));
      await sleep(clock, 6_000);
    };
    await clock.settle(use().catch((error) => problems.push(error)));
    expect(problems[0]).toMatchObject({ code: "TIMED_OUT", message: expect.stringMatching(`${what}.* 700 ms`) });
  });

  it.each([
    ["UNAVAILABLE", ["register 0", "unregister 0", "close 0"]],
    ["FORBIDDEN", ["register 0", "close 0"]],
  ] as const)("to close follows a first registration that fails with %s", async (code, calls) => {
    const { announce, events } = registry({ register: failWith(code), close: failWith("UNAVAILABLE") });
    await expect(announce()).rejects.toMatchObject({ code });
    expect(events).toEqual(calls);
  });

  it("to close waits for a write that has ignored its timeout, and for the removal after it", async () => {
    const { announce, clock, events, steps } = registry({ renew() {}, close() {} }, { timeoutMs: 700 });
    steps.renew = () => sleep(clock, 5_000);
    const announcement = await announce();
    await clock.advance(5_000);
    await clock.settle(Promise.allSettled([announcement[Symbol.asyncDispose]()]));
    await clock.advance(10_000);
    expect(events).toEqual(["register 0", "renew 4750", "unregister 5700", "unregister 9750", "close 9750"]);
  });

  it("to close follows a removal that fails", async () => {
    const { announce, events } = registry({ unregister: failWith("FORBIDDEN"), close() {} });
    await expect((await announce())[Symbol.asyncDispose]()).rejects.toMatchObject({ code: "FORBIDDEN" });
    expect(events).toEqual(["register 0", "unregister 0", "close 0"]);
  });

  it("to update is made once for a change, and repeated soon if it fails", async () => {
    const { announce, clock, events, steps } = registry({ renew: () => true, update: failWith("UNAVAILABLE") });
    const announcement = await announce();
    await expect(announcement.setReady?.(false)).rejects.toMatchObject({ code: "UNAVAILABLE" });
    steps.update = () => {};
    await clock.advance(6_000);
    expect(events).toEqual(["register 0", "update 0", "renew 250", "update 250", "renew 5000"]);
  });
});

describe("an announcement", () => {
  const announcing = (result: object) =>
    defineDiscovery({ name: "acme", lookup: async () => [], announce: async () => result as never });
  const withdraw = async () => {};

  it("is refused for the host auto, with the places that take it", async () => {
    await expect(announcing({ withdraw }).announce({ host: "auto", port: 1 })).rejects.toMatchObject({
      code: "INVALID_OPTION",
      message: expect.stringMatching(/host.*settings\.node\.host.*announceServer/),
    });
  });

  it.each([{}, undefined as never])("is refused if the definition resolves with %j", async (result) => {
    await expect(announcing(result).announce(SELF)).rejects.toMatchObject({
      code: "INVALID_OPTION",
      message: expect.stringMatching(/result of announce.*withdraw/),
    });
  });

  it("takes only a boolean for setReady, and none after its withdrawal", async () => {
    const announcement = await announcing({ withdraw, update: async () => {} }).announce(SELF);
    await expect(announcement.setReady?.("false" as never)).rejects.toMatchObject({
      code: "INVALID_OPTION",
      message: expect.stringMatching(/setReady.*true or false/),
    });
    await announcement[Symbol.asyncDispose]();
    await expect(announcement.setReady?.(false)).rejects.toMatchObject({ code: "DISPOSED" });
  });

  it("shows its readiness in the instance that the registry has returned, and writes only a change", async () => {
    const written: unknown[] = [];
    const instance = { host: "b", port: 2 };
    const update = async (self: unknown) => written.push(self);
    const announcement = await announcing({ instance, withdraw, update }).announce(SELF);
    for (const isReady of [true, false, false]) await announcement.setReady?.(isReady);
    expect(written).toEqual([{ ...SELF, metadata: { ready: "false" } }]);
    expect(announcement.instance).toEqual({ ...instance, metadata: { ready: "false" } });
  });
});
