import { describe, expect, it, onTestFinished } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { hintChannel, removed } from "../src/adapter/index.js";
import { defineDiscovery, type InstanceLike, sleep } from "../src/index.js";
import { endpoints } from "./support/consumer.js";
import { noJitter } from "./support/world.js";

/** A registry that names the changed record. It responds with the records that it had when it was asked. */
async function world() {
  const clock = new VirtualClock();
  const records = new Map<string, InstanceLike>(Object.entries({ a: "a:1", b: "b:1" }));
  const registry = { delayOfAllMs: 0, hint(_key?: string) {} };
  const reads: string[] = [];
  const lookupRecords = async (_: unknown, keys?: readonly string[]) => {
    reads.push(keys?.join() ?? "all");
    const found = new Map([...records].filter(([key]) => keys?.includes(key) ?? true));
    if (!keys && registry.delayOfAllMs > 0) await sleep(clock, registry.delayOfAllMs);
    return found;
  };
  const discovery = defineDiscovery({
    name: "x",
    clock,
    random: noJitter,
    lookupRecords,
    lookup: async (request) => (await lookupRecords(request)).values(),
    changes({ signal }) {
      const hints = hintChannel(signal, () => {});
      registry.hint = hints.push;
      return hints;
    },
  });
  const abort = new AbortController();
  onTestFinished(() => abort.abort());
  const seen: string[] = [];
  void (async () => {
    for await (const listing of discovery.subscribe({ signal: abort.signal })) seen.push(endpoints(listing).join());
  })();
  await clock.advance(0);
  reads.length = 0;
  return { clock, records, registry, reads, seen };
}

describe("a registry that names the changed record", () => {
  it("is asked only for the named records, in one request", async () => {
    const { clock, records, registry, reads, seen } = await world();
    records.set("a", removed("a:1")).set("c", "c:1");
    for (const key of ["a", "c", "a"]) registry.hint(key);
    await clock.advance(200);
    expect(reads).toEqual(["a,c"]);
    expect(seen).toEqual(["a:1,b:1", "b:1,c:1"]);
  });

  it.for([
    ["a hint has no key", ["a", undefined, "b"], ["all"]],
    ["a named record is missing", ["lost"], ["lost", "all"]],
    ["hundreds of records have changed", Array.from({ length: 300 }, (_, at) => `k${at}`), ["all"]],
    ["a key is very long", ["k".repeat(1_000)], ["all"]],
  ] as const)("is asked for all records if %s", async ([, keys, expected]) => {
    const { clock, records, registry, reads, seen } = await world();
    records.delete("b");
    for (const key of keys) registry.hint(key);
    await clock.advance(200);
    expect(reads).toEqual(expected);
    expect(seen.at(-1)).toBe("a:1");
  });

  it("lists an instance that has crashed and returns with its id at another address, without a poll", async () => {
    const { clock, records, registry, seen } = await world();
    for (const host of ["old", "new"]) {
      records.delete("old");
      records.set(host, { host, port: 1, id: "web-0" });
      registry.hint(host);
      await clock.advance(200);
    }
    expect(seen.at(-1)).toBe("a:1,b:1,new:1");
  });

  it("is asked only for the named record if that keeps its id", async () => {
    const { clock, records, registry, reads } = await world();
    for (const port of [1, 2]) {
      records.set("c", { host: "c", port, id: "web-0" });
      registry.hint("c");
      await clock.advance(200);
    }
    expect(reads).toEqual(["c", "c"]);
  });

  it("is asked for all records if only one of two named records is missing", async () => {
    const { clock, registry, reads } = await world();
    for (const key of ["a", "lost"]) registry.hint(key);
    await clock.advance(200);
    expect(reads).toEqual(["a,lost", "all"]);
  });

  it("is polled on time for expired records and lost hints, although other hints keep coming", async () => {
    const { clock, records, registry, reads, seen } = await world();
    records.set("c", "c:1").delete("b");
    for (let atMs = 0; atMs < 5_200; atMs += 50) {
      registry.hint("a");
      await clock.advance(50);
    }
    expect(seen).toEqual(["a:1,b:1", "a:1,c:1"]);
    expect(reads.filter((keys) => keys === "all")).toHaveLength(1);
  });

  it("never has a change undone by a slow read of all records that began before it", async () => {
    const { clock, records, registry, reads, seen } = await world();
    registry.delayOfAllMs = 1_000;
    registry.hint();
    await clock.advance(200);
    records.set("a", "a:2");
    registry.hint("a");
    await clock.advance(2_000);
    expect(reads).toEqual(["all", "a"]);
    expect(seen).toEqual(["a:1,b:1", "a:2,b:1"]);
  });

  it("is refused at construction without changes", () => {
    const definition = { name: "x", lookup: async () => [], lookupRecords: async () => new Map() };
    expect(() => defineDiscovery(definition)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  });
});
