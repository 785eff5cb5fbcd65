import { DistributedActor } from "@rollcall/cluster/actors";
import { describe, expect, it, vi } from "vitest";
import { ValueWriter } from "../../actors/src/kernel/values/value-codec.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence, topic, topicPattern } from "../src/index.js";
import { Reader } from "./support/reader.js";

interface News {
  readonly links: string[];
}

describe.each([
  ["the publishing node", 0],
  ["another node", 1],
] as const)("on %s", (_, index) => {
  it.each([1, 3])("each of %i subscribers, and a subscriber of a pattern, gets its own message", async (count) => {
    await using world = new Simulation();
    const systems = await world.form(2);
    const readers = Array.from({ length: count }, () => new Reader(topic<News>(systems[index], "news.uk").subscribe()));
    const matching = Array.from(
      { length: count },
      () => new Reader(topicPattern(systems[index], "news.*").subscribe()),
    );
    await world.clock.advance(100);
    const news: News = { links: [] };
    await world.clock.settle(topic(systems[0], "news.uk").publish(news, { confirmed: true }));
    await world.clock.advance(100);
    const values = [news, ...[...readers, ...matching].flatMap((reader) => reader.values as News[])];
    expect(values.map(({ links }) => links.push("secret"))).toEqual(Array(1 + 2 * count).fill(1));
  });

  it("a subscriber cannot change the last value that later subscribers get", async () => {
    await using world = new Simulation();
    const systems = await world.form(2);
    const newsOf = (at: 0 | 1) => topic<News>(systems[at], "news", { keepLast: true });
    const first = new Reader(newsOf(index).subscribe());
    await world.clock.advance(100);
    await world.clock.settle(newsOf(0).publish({ links: [] }, { confirmed: true }));
    await world.clock.advance(100);
    expect(first.values[0]?.links.push("secret")).toBe(1);
    for (let later = 0; later < 2; later++) {
      const reader = new Reader(newsOf(index).subscribe());
      await world.clock.advance(100);
      expect(reader.values[0]?.links.push("secret")).toBe(1);
    }
  });

  it("each reader and each subscriber of presence gets its own meta", async () => {
    await using world = new Simulation();
    const systems = await world.form(2);
    const room = presence<News>(systems[index], "room");
    const readers = [new Reader(room.subscribe()), new Reader(room.subscribe())];
    await world.clock.advance(100);
    const meta: News = { links: [] };
    presence(systems[0], "room").track("carol", meta);
    meta.links.push("changed");
    await world.clock.advance(100);
    const lists = await world.clock.settle(Promise.all([room.list(), room.list(), room.get("carol")]));
    const entries = [...lists.flat(), ...readers.flatMap(({ values }) => values)];
    expect(entries.map((entry) => entry.meta?.links.push("secret"))).toEqual(Array(5).fill(1));
  });

  it("when the copies of a large message have about 8 MiB, the other subscribers share a frozen one", async () => {
    await using world = new Simulation();
    const systems = await world.form(2);
    const readers = Array.from({ length: 30 }, () => new Reader(topic<News>(systems[index], "news").subscribe()));
    await world.clock.advance(100);
    const news = { links: ["x".repeat(1_000_000)] };
    await world.clock.settle(topic(systems[0], "news").publish(news, { confirmed: true }));
    await world.clock.advance(100);
    const values = readers.flatMap((reader) => reader.values);
    const shared = values.filter(({ links }) => Object.isFrozen(links));
    expect(values).toEqual(Array(30).fill(news));
    expect([new Set(values).size, shared.length, new Set(shared).size]).toEqual([10, 21, 1]);
    expect(Object.isFrozen(news)).toBe(false);
  });
});

it("the copies of binary data and of references need no encoder, which would take ten times as long", async () => {
  class Room extends DistributedActor.with("ping") {
    ping(): void {}
  }
  await using world = new Simulation();
  const [system] = await world.form(2);
  const readers = Array.from({ length: 3 }, () => new Reader(topic(system, "updates").subscribe()));
  await world.clock.advance(100);
  using pack = vi.spyOn(ValueWriter.prototype, "pack");
  await world.clock.settle(topic(system, "updates").publish({ update: new Uint8Array(50), room: system.spawn(Room) }));
  await world.clock.advance(1);
  expect(readers.flatMap(({ values }) => values)).toHaveLength(3);
  expect(pack).not.toHaveBeenCalled();
});

it.each([false, true])(
  "a message that waits for the node to be up stays as it was, with confirmed: %s",
  async (confirmed) => {
    await using world = new Simulation();
    const [a, b] = [await world.start(), await world.start()];
    const news = topic<News>(a, "news");
    const reader = new Reader(news.subscribe());
    const links: string[] = [];
    const published = ["ada", "bob"].map((name) =>
      news.publish({ links: Object.assign(links, [name]) }, { confirmed }),
    );
    await world.join([b], a);
    await world.clock.settle(Promise.all(published));
    await world.clock.advance(100);
    expect(reader.values).toEqual([{ links: ["ada"] }, { links: ["bob"] }]);
  },
);
