import { type ClusterSystem, noDowning } from "@rollcall/cluster";
import type { SimulatedClusterOptions } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { seeds } from "../../membership/test/support/seeds.js";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence, topic } from "../src/index.js";
import { Reader } from "./support/reader.js";

const USERS = 500;

const WITHOUT_DOWNING: SimulatedClusterOptions = {
  configure: (settings) => {
    settings.downing = noDowning();
  },
};

/** Three members, of which `busy` tracks all users. `reader` has not used presence yet. */
async function scene(options: SimulatedClusterOptions) {
  const world = new Simulation(options);
  const [other, busy, reader] = await world.form(3);
  for (let at = 0; at < USERS; at++) presence(busy, "room").track(`user ${at}`);
  const finds = (reachability: string) => {
    const holds = () => reader.cluster.membership.get(busy.cluster.self.id)?.reachability === reachability;
    return world.clock.until(holds, 60_000, `that the member is ${reachability}`);
  };
  return { world, other, busy, reader, finds, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

function readAll(system: ClusterSystem) {
  const room = presence(system, "room");
  const lengthOf = ({ length }: readonly unknown[]) => length;
  return Promise.all([room.list().then(lengthOf), room.count(), room.has("user 1"), room.get("user 1").then(lengthOf)]);
}

const ALL = [USERS, USERS, true, 1];

describe("the first reads of presence", () => {
  it.for(seeds(10))("wait for a member that is too busy to respond (seed %i)", async (seed) => {
    await using nodes = await scene({ ...WITHOUT_DOWNING, seed });
    nodes.world.pause(nodes.busy, 7_000);
    const early = readAll(nodes.other);
    await nodes.finds("unreachable");
    const late = readAll(nodes.reader);
    expect(await nodes.world.clock.settle(Promise.all([early, late]))).toEqual([ALL, ALL]);
  });

  it("fail with the address of a member that stays silent, until it responds", async () => {
    await using nodes = await scene(WITHOUT_DOWNING);
    const { busy, reader, world } = nodes;
    world.pause(busy, 110_000);
    const failure = { code: "TIMED_OUT", message: expect.stringContaining(busy.cluster.self.address) };
    for (let read = 0; read < 3; read++)
      await expect(world.clock.settle(readAll(reader))).rejects.toMatchObject(failure);
    await nodes.finds("reachable");
    expect(await world.clock.settle(readAll(reader))).toEqual(ALL);
  });

  it.for(["kill", "powerOff"] as const)("resolve without a member when it is down after %s", async (end) => {
    await using nodes = await scene({});
    presence(nodes.other, "room").track("alice");
    nodes.world[end](nodes.busy);
    expect(await nodes.world.clock.settle(presence(nodes.reader, "room").list())).toMatchObject([{ key: "alice" }]);
    // The connections to a machine without power take time to close.
    await nodes.world.clock.advance(10_000);
  });

  it("are complete if the node takes minutes to join", async () => {
    await using nodes = await scene({});
    const { busy, world } = nodes;
    const late = await world.start();
    const reads = readAll(late);
    await world.clock.advance(180_000);
    await world.join([late], busy);
    expect(await world.clock.settle(reads)).toEqual(ALL);
  });

  it("fail with SHUT_DOWN if the system shuts down while they wait", async () => {
    await using nodes = await scene(WITHOUT_DOWNING);
    const { busy, reader, world } = nodes;
    world.pause(busy, 10_000);
    await nodes.finds("unreachable");
    const reads = readAll(reader).catch((error: unknown) => error);
    await world.clock.advance(100);
    reader.cluster.down(reader.cluster.self);
    expect(await world.clock.settle(reads)).toMatchObject({ code: "SHUT_DOWN" });
    await world.clock.advance(30_000);
  });
});

describe("a member that does not respond", () => {
  it("delays no read of a node that has its entries", async () => {
    await using nodes = await scene(WITHOUT_DOWNING);
    await nodes.world.clock.settle(readAll(nodes.reader));
    nodes.world.pause(nodes.busy, 10_000);
    await nodes.finds("unreachable");
    expect(await readAll(nodes.reader)).toEqual(ALL);
    await nodes.finds("reachable");
  });

  it("delays no new subscription, which later gets its entries, its last value, and a gap for its messages", async () => {
    await using nodes = await scene(WITHOUT_DOWNING);
    const { busy, other, reader, world } = nodes;
    const heal = world.network.partition([busy.cluster.self.host], [other.cluster.self.host, reader.cluster.self.host]);
    await nodes.finds("unreachable");
    const subscriptions = [
      presence(reader, "room").subscribe(),
      topic(reader, "status", { keepLast: true }).subscribe(),
      topic(reader, "news").subscribe(),
    ];
    const [room, status, news] = subscriptions.map((each) => new Reader<unknown>(each));
    await world.clock.settle(Promise.all(subscriptions.map(({ ready }) => ready)), 100);
    await world.clock.settle(topic(busy, "status", { keepLast: true }).publish("open"));
    await world.clock.settle(topic(busy, "news").publish("unheard"));
    heal();
    await world.clock.advance(30_000);
    expect([room?.values.length, status?.values, news?.events]).toMatchObject([USERS, ["open"], [{ kind: "gap" }]]);
  });
});
