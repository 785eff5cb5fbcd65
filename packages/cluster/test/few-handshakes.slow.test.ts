/** Handshakes are the work that a crowded machine cannot afford. `npm run bench -- crowd` shows that with processes. */
import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { pairs } from "./support/pairs.js";

const NODES = 64;

describe(`a new cluster of ${NODES} nodes`, () => {
  it("forms through three contact points with few other connections", async () => {
    await using world = new Simulation();
    const systems = await world.startMany(NODES);
    const addresses = systems.slice(0, 3).map(({ cluster }) => cluster.self.address);
    const joins = systems.slice(3).flatMap(({ cluster }) => addresses.map((address) => cluster.join(address)));
    await world.clock.settle(Promise.all(joins));
    await world.united(systems);
    expect(pairs(systems)).toBeLessThan(4 * NODES);
  });

  it("sends its contact point few messages when one more node joins", async () => {
    await using world = new Simulation();
    const systems = await world.form(NODES);
    await world.clock.advance(10_000);
    const { cluster } = systems[0] as ClusterSystem;
    const received = () => cluster.explain().associations.receivedFrames;
    const before = received();
    const late = await world.start();
    await world.clock.settle(late.cluster.join(cluster.self.address));
    await world.clock.advance(2_000);
    expect(late.cluster.situation.code).toBe("UP");
    // Each member reports twice to the contact point, which is the leader.
    expect(received() - before).toBeLessThan(2.75 * NODES);
  });

  it("opens few connections when it suspects a node that stalls", async () => {
    await using world = new Simulation();
    const systems = await world.form(NODES);
    await world.clock.advance(15_000);
    const before = pairs(systems);
    world.pause(systems[10] as ClusterSystem, 2_000);
    await world.clock.advance(5_000);
    expect(pairs(systems) - before).toBeLessThan(3 * NODES);
    await world.united(systems);
  });
});
