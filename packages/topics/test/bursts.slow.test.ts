import { type ClusterSettings, noDowning } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence, type Topic, topic, topicPattern } from "../src/index.js";
import { Reader } from "./support/reader.js";

const MIB = 1024 * 1024;
const range = (count: number) => Array.from({ length: count }, (_, at) => at);

async function pair(configure: (settings: ClusterSettings) => void = () => {}, latencyMs = 1) {
  const world = new Simulation({ configure, latencyMs: [latencyMs, latencyMs] });
  const [a, b] = await world.form(2);
  const news = topic<[number, Uint8Array]>(a, "news");
  const subscription = topic<[number, Uint8Array]>(b, "news").subscribe();
  const reader = new Reader(subscription);
  await world.clock.settle(subscription.ready);
  const numbers = () => reader.values.map(([number]) => number);
  return { world, a, b, news, reader, numbers, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

/** Awaits each publish. */
async function publishAll(
  count: number,
  bytes: number,
  topicOf: (number: number) => Topic<[number, Uint8Array]>,
  onPublished = (_: number) => {},
): Promise<void> {
  const content = new Uint8Array(bytes);
  for (const number of range(count)) {
    await topicOf(number).publish([number, content]);
    onPublished(number);
  }
}

describe("a burst of messages", () => {
  it("arrives whole if nothing awaits publish()", async () => {
    await using nodes = await pair();
    const content = new Uint8Array(100_000);
    for (const number of range(600)) void nodes.news.publish([number, content]);
    await nodes.world.clock.advance(1_000);
    expect(nodes.numbers()).toEqual(range(600));
  });

  it("is slowed down to the pace of the network by await", async () => {
    await using nodes = await pair();
    let lead = 0;
    const measure = (number: number) => {
      lead = Math.max(lead, number - nodes.reader.events.length);
    };
    await nodes.world.clock.settle(publishAll(600, 100_000, () => nodes.news, measure));
    await nodes.world.clock.advance(100);
    expect(nodes.numbers()).toEqual(range(600));
    expect(lead).toBeLessThan(50);
  });

  it("is slowed down too if each message has another topic", async () => {
    await using nodes = await pair();
    const subscription = topicPattern(nodes.b, "users.*").subscribe({ capacity: 1 });
    await nodes.world.clock.settle(subscription.ready);
    const { traffic } = nodes.world.network;
    await nodes.world.clock.settle(publishAll(300, 100_000, (number) => topic(nodes.a, `users.${number}`)));
    expect(traffic.bytes).toBeGreaterThan(25_000_000);
  });

  it("fits into the queue of a subscriber that is as fast as the event loop allows", async () => {
    await using nodes = await pair();
    const subscription = topic<number>(nodes.b, "numbers").subscribe({ capacity: 30_000 });
    const reader = new Reader(subscription);
    await nodes.world.clock.settle(subscription.ready);
    const numbers = topic<number>(nodes.a, "numbers");
    for (const number of range(100_000)) void numbers.publish(number);
    await nodes.world.clock.advance(1_000);
    expect([reader.values.length, reader.missed]).toEqual([100_000, 0]);
  });

  it("fills the queue of a stuck subscriber on the same node no further than elsewhere, and spares a fast one", async () => {
    await using nodes = await pair();
    const stuck = nodes.news.subscribe();
    const fast = new Reader(nodes.news.subscribe());
    const alone = topic<[number, Uint8Array]>(nodes.a, "alone");
    const fastAlone = new Reader(alone.subscribe());
    await nodes.world.clock.settle(publishAll(100, MIB, () => nodes.news));
    await nodes.world.clock.settle(publishAll(300, MIB, () => alone));
    const late = new Reader(stuck);
    await nodes.world.clock.advance(100);
    expect([fast.missed, fastAlone.missed, late.values.length + late.missed]).toEqual([0, 0, 100]);
    expect(late.values.length).toBeLessThan(66);
  });

  it("does not wait for a node that cannot be reached, which gets a gap", async () => {
    await using nodes = await pair((settings) => {
      settings.association.maxUnsentBytes = 4 * MIB;
      settings.downing = noDowning();
    });
    const { clock, network } = nodes.world;
    const heal = network.partition([nodes.a.cluster.self.host], [nodes.b.cluster.self.host]);
    await clock.settle(publishAll(200, 100_000, () => nodes.news));
    heal();
    await clock.advance(5_000);
    const received = nodes.numbers().length;
    expect(received).toBeGreaterThan(40);
    expect(nodes.reader.events.slice(received)).toMatchObject([{ kind: "gap", missed: 200 - received }]);
  });

  it("is told as a gap beyond the limit of all that waits, and subscriptions still reach the node", async () => {
    await using nodes = await pair();
    const content = new Uint8Array(30 * MIB);
    for (const number of range(11)) void nodes.news.publish([number, content]);
    const { ready } = topic(nodes.a, "other").subscribe();
    await nodes.world.clock.settle(ready);
    await nodes.world.clock.advance(1_000);
    expect([nodes.numbers(), nodes.reader.missed]).toEqual([range(9), 2]);
  });

  it("arrives if the node leaves at once, and sending takes longer than a step of that", async () => {
    const hasty = (settings: ClusterSettings) => {
      settings.leave.stepTimeoutMs = 500;
    };
    await using nodes = await pair(hasty, 50);
    const content = new Uint8Array(100_000);
    for (const number of range(300)) void nodes.news.publish([number, content]);
    await nodes.world.clock.settle(nodes.a.shutdown());
    expect(nodes.numbers()).toEqual(range(300));
    expect(nodes.reader.events).toHaveLength(300);
  });
});

describe("large values", () => {
  it("a message of 60 MiB arrives between small ones", async () => {
    await using nodes = await pair();
    const sizes = [1, 60 * MIB, 1];
    for (const [number, size] of sizes.entries()) void nodes.news.publish([number, new Uint8Array(size)]);
    await nodes.world.clock.advance(1_000);
    expect(nodes.reader.values.map(([, { length }]) => length)).toEqual(sizes);
  });

  it("a message above the limit is refused, also if no other node subscribes", async () => {
    await using nodes = await pair();
    const content = new Uint8Array(65 * MIB);
    for (const name of ["news", "unheard"])
      await expect(nodes.world.clock.settle(topic(nodes.a, name).publish(content))).rejects.toMatchObject({
        code: "TOO_LARGE",
      });
  });

  it("a last value of 5 MiB and 50 MB of presence reach a later node once", async () => {
    await using nodes = await pair(() => {}, 25);
    const { clock, network } = nodes.world;
    await clock.settle(topic(nodes.a, "last", { keepLast: true }).publish(new Uint8Array(5 * MIB)));
    for (const at of range(500)) presence(nodes.a, "room").track(`user ${at}`, new Uint8Array(100_000));
    const reader = new Reader(topic<Uint8Array>(nodes.b, "last", { keepLast: true }).subscribe());
    expect(await clock.settle(presence(nodes.b, "room").count())).toBe(500);
    await clock.advance(5_000);
    expect(reader.values.map(({ length }) => length)).toEqual([5 * MIB]);
    expect(network.traffic.bytes).toBeLessThan(60_000_000);
  });
});
