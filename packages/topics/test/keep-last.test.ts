import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf } from "@rollcall/cluster/internal";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { topic } from "../src/index.js";
import { congest } from "./support/congestion.js";
import { Reader } from "./support/reader.js";

const order = (system: ClusterSystem) => topic(system, "order:17", { keepLast: true });
const namesOf = ({ cluster }: ClusterSystem) =>
  Object.keys(Object(cluster.explain().actors?.extensions?.topics).topics);

/** What a new subscriber of each node gets. */
async function lastValues(world: Simulation, systems: readonly ClusterSystem[]): Promise<unknown[][]> {
  await world.clock.advance(1_000);
  const readers = systems.map((system) => new Reader(order(system).subscribe()));
  await world.clock.advance(100);
  return readers.map(({ values }) => values);
}

describe("a topic with keepLast", () => {
  it.each([0, 3_600_000, -3_600_000])(
    "keeps the value of a node that has just opened it, if the clock of the other node is %i ms ahead",
    async (aheadMs) => {
      await using world = new Simulation();
      const [a, b] = await world.form(2);
      for (const [system, ms] of [
        [a, aheadMs],
        [b, 0],
      ] as const) {
        const { clock } = actorsOf(system).node;
        clock.wallTime = () => 1e12 + ms + clock.now();
        topic(system, "other");
      }
      await world.clock.advance(100);
      for (const status of ["placed", "paid", "packed"]) await order(a).publish(status);
      await world.clock.advance(100);
      await order(b).publish("shipped");
      expect(await lastValues(world, [a, b])).toEqual([["shipped"], ["shipped"]]);
    },
  );

  it("keeps the last of two values that do not share a batch", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    for (const system of [a, b]) order(system);
    await world.clock.advance(100);
    await Promise.all([order(a).publish("placed"), order(a).publish({ paid: true })]);
    expect(await lastValues(world, [b])).toEqual([[{ paid: true }]]);
  });

  it("fetches a last value that could not be sent", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    for (const system of [a, b]) order(system);
    await world.clock.advance(100);
    await order(a).publish("placed");
    await world.clock.advance(100);
    world.clock.schedule(1, congest(a));
    await order(a).publish("paid");
    expect(await lastValues(world, [b])).toEqual([["paid"]]);
  });

  it("fetches the last value on a node that has subscribed without the option, and repeats no message", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    const plain = new Reader(topic(b, "order:17").subscribe());
    await world.clock.settle(order(a).publish("placed"));
    expect(await lastValues(world, [b])).toEqual([["placed"]]);
    expect(plain.values).toEqual(["placed"]);
  });

  it("is forgotten by all nodes when one releases it and its subscriptions have ended", async () => {
    await using world = new Simulation();
    const systems = await world.form(3);
    const [a, b, c] = systems;
    order(b);
    const subscription = order(c).subscribe();
    const reader = new Reader(subscription);
    await world.clock.settle(Promise.all([order(a).publish("shipped"), order(a).release()]));
    await world.clock.advance(100);
    expect(reader).toMatchObject({ values: ["shipped"], isOver: false });
    await subscription[Symbol.asyncDispose]();
    await world.clock.advance(100);
    expect(systems.map(namesOf)).toEqual([[], [], []]);
    expect(await lastValues(world, systems)).toEqual([[], [], []]);
  });

  it("keeps a value that is published right after a release", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    order(b).subscribe();
    const status = order(a);
    await world.clock.advance(100);
    await Promise.all([status.publish("shipped"), status.release(), status.publish("returned")]);
    expect(await lastValues(world, [b])).toEqual([["returned"]]);
    expect(await lastValues(world, [a])).toEqual([["returned"]]);
  });

  it("sends a release later if there is no room for it", async () => {
    await using world = new Simulation();
    const [a, b] = await world.form(2);
    for (const system of [a, b]) order(system);
    await world.clock.settle(order(a).publish("shipped"));
    await world.clock.advance(100);
    world.clock.schedule(300, congest(a));
    await order(a).release();
    await world.clock.advance(1_000);
    expect(await lastValues(world, [b])).toEqual([[]]);
  });
});
