import v8 from "node:v8";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { expect, it, onTestFinished, vi } from "vitest";
import { Box, keysUpTo, type Script, StoredWorld } from "../support/stored-world.js";

/** The default limits are an eighth of it: 200 kB. */
function limitHeap(): void {
  const statistics = { ...v8.getHeapStatistics(), heap_size_limit: 1_600_000 };
  const spy = vi.spyOn(v8, "getHeapStatistics").mockReturnValue(statistics);
  onTestFinished(() => spy.mockRestore());
}

function countStops(world: StoredWorld): string[] {
  const stopped: string[] = [];
  world.onStop = (_, { key }) => stopped.push(String(key));
  return stopped;
}

// The sizes were measured on the heap of Node.js 24.
it.each<[string, number, Script]>([
  ["nothing", 1_750, () => {}],
  ["a short list", 5_200, (storage) => storage.list("notices").append("New terms")],
  ["ten alarms", 3_100, (storage) => keysUpTo(10).map((name) => storage.setAlarm(name, 4e12))],
  ["Japanese text", 22_000, (storage) => storage.set("text", "あ".repeat(10_000))],
  [
    "small objects",
    9_000,
    (storage) =>
      storage.set(
        "all",
        keysUpTo(50).map((_, a) => ({ a, b: [a + 0.5] })),
      ),
  ],
])("an entity that stores %s counts as about %i bytes", async (_, bytes, script) => {
  await using world = new StoredWorld();
  const { boxes, system } = await world.add();
  await world.run(boxes.get("a"), script);
  const counted = system.cluster.explain().actors?.storage?.live?.bytes ?? 0;
  expect(Math.abs(counted / bytes - 1)).toBeLessThan(0.25);
});

it("an entity counts a value anew that replaces one of the same length, and forgets what was undone or deleted", async () => {
  await using world = new StoredWorld();
  const { boxes, system } = await world.add();
  const countedAfter = async (script: Script) => {
    await world.run(boxes.get("a"), script);
    return system.cluster.explain().actors?.storage?.live?.bytes ?? 0;
  };
  const objects = Array.from({ length: 33_000 }, () => ({}));
  const withText = await countedAfter((storage) => storage.set("content", "x".repeat(99_000)));
  await countedAfter((storage) => {
    storage.set("content", objects);
    storage.setAlarm("remind", 4e12);
    throw new Error("undone");
  });
  expect(await countedAfter((storage) => storage.set("content", "y".repeat(99_000)))).toBe(withText);
  expect(await countedAfter((storage) => storage.set("content", objects))).toBeGreaterThan(2_000_000);
  expect(await countedAfter((storage) => storage.delete("content"))).toBeLessThan(2_500);
});

it("a scan of missing keys passivates idle entities", async () => {
  limitHeap();
  await using world = new StoredWorld();
  const stopped = countStops(world);
  const { boxes } = await world.add();
  for (const key of keysUpTo(300)) await world.outcome(boxes.get(key).add(0));
  expect(stopped.length).toBeGreaterThan(190);
});

it("busy entities without values keep no other entity from starting", async () => {
  limitHeap();
  await using world = new StoredWorld();
  const { boxes } = await world.add();
  const calls = keysUpTo(300).map((key) => world.call(boxes.get(key), (_, { clock }) => sleep(clock, 4_000)));
  expect(await world.outcome(Promise.all(calls))).toHaveLength(300);
});

it("types without a store share a limit, which spares small types and those with maxLive", async () => {
  limitHeap();
  await using world = new StoredWorld();
  const stopped = countStops(world);
  const { system } = await world.add();
  for (const [type, keys, maxLive] of [
    ["small", 10],
    ["own", 120, 1_000],
    ["one", 120],
    ["other", 120],
  ] as const) {
    const boxes = entities(system).host(type, { actor: Box, store: false, maxLive }, world);
    for (const key of keysUpTo(keys)) await world.run(boxes.get(`${type} ${key}`), () => {});
  }
  await world.clock.advance(1_000);
  expect([stopped.length, new Set(stopped.map((key) => key.split(" ")[0]))]).toEqual([150, new Set(["one", "other"])]);
});
