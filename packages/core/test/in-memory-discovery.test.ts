import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { inMemoryDiscovery } from "../src/index.js";
import { Consumer, endpoints } from "./support/consumer.js";

describe("inMemoryDiscovery", () => {
  it("instances can be set, added, replaced and removed", async () => {
    const discovery = inMemoryDiscovery(["a:1"], { name: "test", defaultPort: 7 });
    const consumer = new Consumer(discovery.subscribe());
    const steps = [
      () => discovery.add("b", "c:1"),
      () => discovery.add({ host: "x", port: 1, id: "1" }),
      () => discovery.add({ host: "y", port: 1, id: "1" }),
      () => discovery.remove("a:1", { host: "anything", port: 9, id: "1" }),
      () => discovery.remove("not-there:1"),
      () => discovery.set(["d:1"]),
      () => discovery.set([]),
    ];
    await promisesSettled();
    for (const step of steps) {
      step();
      await promisesSettled();
    }
    expect(consumer.seen).toEqual([
      ["a:1"],
      ["a:1", "b:7", "c:1"],
      ["a:1", "b:7", "c:1", "x:1"],
      ["a:1", "b:7", "c:1", "y:1"],
      ["b:7", "c:1"],
      ["d:1"],
      [],
    ]);
    expect(discovery.name).toBe("test");
    await discovery[Symbol.asyncDispose]();
  });

  it("an invalid instance throws and changes nothing", () => {
    const discovery = inMemoryDiscovery(["a:1"]);
    expect(() => discovery.add("b:1", "nonsense")).toThrow(expect.objectContaining({ code: "MALFORMED_RECORD" }));
    expect(endpoints(discovery.listing)).toEqual(["a:1"]);
    expect(() => inMemoryDiscovery(["nonsense"])).toThrow("has no port");
  });

  it("fail() and end() end the open subscriptions, and new ones work", async () => {
    const discovery = inMemoryDiscovery(["a:1"]);
    const own = new Error("own");
    for (const [finish, expected] of [
      [() => discovery.fail(), { code: "UNAVAILABLE", adapter: "memory" }],
      [() => discovery.fail(own), { code: "UNAVAILABLE", cause: own }],
      [() => discovery.end(), { code: "ENDED" }],
    ] as const) {
      const consumer = new Consumer(discovery.subscribe());
      await promisesSettled();
      expect(discovery.subscribers).toBe(1);
      finish();
      await consumer.done;
      expect(consumer.seen).toEqual([["a:1"]]);
      expect(consumer.error).toMatchObject(expected);
      expect(discovery.subscribers).toBe(0);
    }
  });

  it("announced instances stay listed until they are withdrawn", async () => {
    const discovery = inMemoryDiscovery(["a:1"]);
    const consumer = new Consumer(discovery.subscribe());
    const announcement = await discovery.announce({ host: "self", port: 1 });
    discovery.set(["b:1"]);
    discovery.remove("self:1");
    expect(endpoints(discovery.listing)).toEqual(["b:1", "self:1"]);
    await announcement[Symbol.asyncDispose]();
    await promisesSettled();
    expect(endpoints(await discovery.lookup())).toEqual(["b:1"]);
    expect(consumer.last).toEqual(["b:1"]);
    await discovery[Symbol.asyncDispose]();
  });

  it("a restarted node replaces its old announcement, whose withdrawal then changes nothing", async () => {
    const discovery = inMemoryDiscovery();
    const old = await discovery.announce({ host: "a", port: 1, id: "1" });
    await discovery.announce({ host: "a", port: 1, id: "2" });
    expect(discovery.listing).toEqual([{ host: "a", port: 1, id: "2" }]);
    await old[Symbol.asyncDispose]();
    expect(discovery.listing).toEqual([{ host: "a", port: 1, id: "2" }]);
  });
});

it("an in-memory discovery shows a change of readiness, except that of a replaced announcement", async () => {
  await using memory = inMemoryDiscovery();
  const old = await memory.announce({ host: "a", port: 1, id: "old" });
  const current = await memory.announce({ host: "a", port: 1, id: "new" });
  await current.setReady?.(false);
  await old.setReady?.(false);
  expect(memory.listing).toEqual([{ host: "a", port: 1, id: "new", metadata: { ready: "false" } }]);
  await current[Symbol.asyncDispose]();
  expect(memory.listing).toEqual([]);
});

it("an in-memory discovery is named memory, fails as unavailable, and refuses an unknown option", async () => {
  await using memory = inMemoryDiscovery(["a"], { defaultPort: 7 });
  const listings = memory.subscribe()[Symbol.asyncIterator]();
  expect((await listings.next()).value).toEqual([{ host: "a", port: 7 }]);
  memory.fail();
  await expect(listings.next()).rejects.toMatchObject({ code: "UNAVAILABLE", adapter: "memory" });
  expect(() => inMemoryDiscovery([], { port: 7 } as never)).toThrow(/inMemoryDiscovery.*port/);
});
