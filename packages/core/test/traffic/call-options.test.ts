import { describe, expect, it, onTestFinished, vi } from "vitest";
import { inMemoryDiscovery } from "../../src/index.js";
import { balancer, doubtLosses, type Picked, prefer } from "../../src/traffic/index.js";
import { scriptedSource } from "../support/scripted-source.js";
import { world } from "../support/world.js";

const naming = (words: string) => ({ code: "INVALID_OPTION", message: expect.stringMatching(words) });
const INSTANCE = { host: "fd00::1", port: 1, id: "one", metadata: { zone: "z" } };

function balancing() {
  const orders = balancer(inMemoryDiscovery([INSTANCE]), { clock: world().clock, report() {} });
  onTestFinished(() => orders[Symbol.dispose]());
  return orders;
}

describe("the options of clients", () => {
  it.each<[string, unknown[], unknown[]]>([
    ["timeoutMs", [1, 3_600_000], [0, 3_600_001]],
    ["graceMs", [0, Infinity], [-1]],
    ["minReady", [1, 1_000_000], [0, 1.5, 1_000_001]],
    ["zone", ["", "z"], [1]],
    ["report", [() => {}], ["log"]],
  ])("give %s the values %j, and not %j", (name, accepted, refused) => {
    const create = (value: unknown) => () => balancer(world().a, { [name]: value });
    for (const value of accepted) expect(create(value)).not.toThrow();
    for (const value of refused) expect(create(value)).toThrow(expect.objectContaining(naming(`balancer.*${name}`)));
  });

  it.each<[string, () => unknown]>([
    ["balancer.*first argument.*a discovery", () => balancer("dns://orders" as never)],
    ["prefer.*zone.*a string", () => prefer(world().a, { zone: 1 as never })],
    ["doubtLosses.*graceMs", () => doubtLosses(world().a, { graceMs: -1 })],
  ])("are refused with the words %s", (words, create) => {
    expect(create).toThrow(expect.objectContaining(naming(words)));
  });
});

describe("a call of a balancer", () => {
  it.each<[object, string]>([
    [{ attempts: 0 }, "attempts.*1 or more"],
    [{ attempts: 1.5 }, "attempts.*whole number"],
    [{ key: null }, "key.*a string or a number"],
    [{ retries: 2 }, "balancer: call.*retries"],
  ])("rejects the options %j with the words %s", async (options, words) => {
    await expect(balancing().call(() => {}, options)).rejects.toMatchObject(naming(words));
  });

  it("rejects a first argument that is no function", async () => {
    await expect(balancing().call("/path" as never)).rejects.toMatchObject(naming("first argument.*a function"));
  });

  it("gets the whole instance, with an address that fits into a URL", async () => {
    expect(await balancing().call((target) => target, { key: 7 })).toEqual({ ...INSTANCE, address: "[fd00::1]:1" });
  });

  it("ends its wait for a listing when its signal aborts, and so does a pick", async () => {
    const { clock } = world();
    using orders = balancer(scriptedSource({ clock }).discovery, { clock });
    const abort = new AbortController();
    const { signal } = abort;
    const waiting = Promise.allSettled([orders.call(() => {}, { signal }), orders.pick({ signal })]);
    abort.abort("left");
    expect(await waiting).toEqual(Array(2).fill({ status: "rejected", reason: "left" }));
  });

  it("does not begin with an aborted signal", async () => {
    const orders = balancing();
    await orders.call(() => {});
    const work = vi.fn();
    await expect(orders.call(work, { signal: AbortSignal.abort("left") })).rejects.toBe("left");
    expect(work).not.toHaveBeenCalled();
  });

  it.each([
    ["AbortError", 0],
    ["TimeoutError", 1],
  ])("that is aborted with %s makes no further attempt, and counts as %i failures", async (name, failures) => {
    const orders = balancing();
    const abort = new AbortController();
    const work = () => {
      abort.abort(new DOMException("", name));
      abort.signal.throwIfAborted();
    };
    await expect(orders.call(work, { attempts: 3, signal: abort.signal })).rejects.toMatchObject({ name });
    expect(orders.explain()).toMatchObject([{ totals: { calls: 1, failures, repetitions: 0 } }]);
  });
});

it.each<[keyof Picked, inRow: number, total: number]>([
  ["succeeded", 0, 1],
  ["rejected", 0, 1],
  ["failed", 2, 2],
  [Symbol.dispose, 1, 1],
])("a pick that ends with %s after a failure leaves %i failures in a row", async (method, failures, total) => {
  const orders = balancing();
  (await orders.pick()).failed();
  const picked = await orders.pick();
  expect(orders.explain()).toMatchObject([{ load: 1 }]);
  (picked[method] as () => void)();
  // Only the first end counts.
  picked.failed();
  expect(orders.explain()).toEqual([
    {
      address: "[fd00::1]:1",
      load: 0,
      failures,
      isDoubted: false,
      ejectedForMs: 0,
      isThrottled: false,
      totals: { calls: 2, failures: total, repetitions: 0, ejections: 0, throttles: 0 },
    },
  ]);
});
