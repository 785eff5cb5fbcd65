import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { type DiscoveryDefinition, defineDiscovery, filter } from "../src/index.js";

const SELF = { host: "10.0.0.7", port: 7337 };

function world(extra: Partial<DiscoveryDefinition> = {}) {
  const clock = new VirtualClock();
  const log: string[] = [];
  const discovery = defineDiscovery({
    name: "x",
    clock,
    async lookup() {
      log.push("lookup");
      return [];
    },
    // These three also show that a synchronous function with a result compiles.
    onIdle: () => log.push("idle"),
    dispose: () => log.push("dispose"),
    registration: { register: async () => {}, unregister: async () => {}, close: () => log.push("withdrawn") },
    ...extra,
  });
  const taken = () => promisesSettled().then(() => log.splice(0));
  return { clock, discovery, taken };
}

describe("onIdle", () => {
  it("is called when the last subscription or announcement ends, also through a combinator", async () => {
    const { clock, discovery, taken } = world();
    const combined = filter(discovery, () => true);
    const subscription = combined.subscribe()[Symbol.asyncIterator]();
    await subscription.next();
    await clock.advance(5_000);
    const announcement = await combined.announce(SELF);
    await subscription.return?.();
    await clock.advance(60_000);
    expect(await taken()).toEqual(["lookup", "lookup"]);
    await announcement[Symbol.asyncDispose]();
    expect(await taken()).toEqual(["withdrawn", "idle"]);
    await discovery.lookup();
    expect(await taken()).toEqual(["lookup", "idle"]);
  });

  it("is called after the withdrawals and before dispose", async () => {
    const { discovery, taken } = world();
    await discovery.announce(SELF);
    await discovery[Symbol.asyncDispose]();
    expect(await taken()).toEqual(["withdrawn", "idle", "dispose"]);
  });

  it("is called after a failed announcement", async () => {
    const { discovery, taken } = world({ announce: () => Promise.reject(new Error("refused")) });
    await expect(discovery.announce(SELF)).rejects.toThrow("refused");
    expect(await taken()).toEqual(["idle"]);
  });

  it("delays the next request until it has ended or timed out, which is reported", async () => {
    const { clock, discovery, taken } = world({ onIdle: () => new Promise(() => {}) });
    const problems: string[] = [];
    await discovery.lookup({ report: ({ message }) => problems.push(message) });
    await clock.advance(1_000);
    const next = discovery.lookup();
    expect(await taken()).toEqual(["lookup"]);
    await clock.advance(2_000);
    expect(await next).toEqual([]);
    expect(problems).toEqual([expect.stringContaining("onIdle")]);
  });

  it("keeps a request from starting that was aborted while it waited", async () => {
    const closed = Promise.withResolvers<void>();
    const { discovery, taken } = world({ onIdle: () => closed.promise });
    await discovery.lookup();
    const abort = new AbortController();
    const next = discovery.lookup({ signal: abort.signal });
    abort.abort("left");
    await expect(next).rejects.toBe("left");
    closed.resolve();
    expect(await taken()).toEqual(["lookup"]);
  });

  it("is called once for an aborted lookup that ends soon, which leaves no timer", async () => {
    const response = Promise.withResolvers<string[]>();
    const { clock, discovery, taken } = world({ lookup: () => response.promise });
    const abort = new AbortController();
    void discovery.lookup({ signal: abort.signal }).catch(() => {});
    await clock.advance(0);
    abort.abort();
    await clock.advance(249);
    expect(await taken()).toEqual([]);
    response.resolve([]);
    expect([await taken(), clock.pending]).toEqual([["idle"], 0]);
  });

  it("is called after a withdrawal that fails", async () => {
    const registration = { register: async () => {}, unregister: () => Promise.reject(new Error("down")) };
    const { discovery, taken } = world({ registration });
    await expect((await discovery.announce?.(SELF))?.[Symbol.asyncDispose]()).rejects.toThrow("down");
    expect(await taken()).toEqual(["idle"]);
  });

  it("is called although a lookup hangs, and again when that lookup ends", async () => {
    const response = Promise.withResolvers<string[]>();
    const { clock, discovery, taken } = world({ lookup: () => response.promise });
    const failing = expect(discovery.lookup()).rejects.toMatchObject({ code: "TIMED_OUT" });
    await clock.advance(4_000);
    await failing;
    expect(await taken()).toEqual(["idle"]);
    response.resolve([]);
    expect(await taken()).toEqual(["idle"]);
  });
});
