import { describe, expect, it } from "vitest";
import { keptMegabytes } from "../../core/test/support/collect-garbage.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { topic } from "../src/index.js";
import { Reader } from "./support/reader.js";

/** 99 kB of JSON, and 2 MB of heap. */
const manyObjects = () => Array.from({ length: 33_000 }, () => ({}));
/** A weak reference keeps its target until the turn of the event loop ends. */
const nextTurn = () => new Promise(setImmediate);

describe("messages of many small objects that wait for a stalled subscriber", () => {
  it("stay encoded if they come from another node, although a second subscriber has read them", async () => {
    await using world = new Simulation();
    const [publisher, node] = await world.form(2);
    const [reading, stalled] = [topic(node, "room").subscribe(), topic(node, "room").subscribe()];
    await world.clock.settle(stalled.ready);
    const events = reading[Symbol.asyncIterator]();
    const kept = await keptMegabytes(async () => {
      for (let post = 0; post < 30; post++)
        await world.clock.settle(Promise.all([topic(publisher, "room").publish(manyObjects()), events.next()]));
      await nextTurn();
    });
    expect(kept).toBeLessThan(20);
    const late = new Reader(stalled);
    await world.clock.advance(1_000);
    expect(late.values.map((value) => (value as object[]).length)).toEqual(Array(30).fill(33_000));
  });

  it("count each object against the 64 MiB of the queue if they come from its own node", async () => {
    await using world = new Simulation();
    const [node] = await world.form(2);
    const stalled = topic(node, "room").subscribe();
    await world.clock.settle(stalled.ready);
    const objects = manyObjects();
    for (let post = 0; post < 100; post++) await world.clock.settle(topic(node, "room").publish(objects));
    const late = new Reader(stalled);
    await world.clock.advance(1_000);
    expect([late.missed, late.values.length]).toEqual([37, 63]);
  });
});
