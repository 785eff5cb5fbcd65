import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { Simulation, statusOf } from "../../testkit/test/support/simulation.js";

/** Lets 25 nodes join at once, and the others with pauses between them. */
async function joinInTurn(world: Simulation, systems: ClusterSystem[], contact: ClusterSystem, pauseMs: number) {
  await world.join(systems.slice(0, 25), contact);
  for (const system of systems.slice(25)) {
    await world.join([system], contact);
    await world.clock.advance(pauseMs);
  }
}

describe("many nodes that join through one contact point", () => {
  it("are up soon after the last one, with a few frames for each", async () => {
    await using world = new Simulation();
    const [contact, ...others] = await world.startMany(60);
    await joinInTurn(world, others, contact, 25);
    await world.united([contact, ...others], 300);
    expect(contact.cluster.explain().associations.sentFrames / others.length).toBeLessThan(8);
  });

  it("connect to the leader only when the contact point has told it of them", async () => {
    await using world = new Simulation();
    const [leader, contact] = await world.form(2);
    const others = await world.startMany(35);
    await joinInTurn(world, others, contact, 25);
    expect(others.slice(25).map(({ cluster }) => cluster.explain().associations.open)).toEqual(Array(10).fill(1));
    await world.united([leader, contact, ...others], 300);
  });

  it("are up after three seconds if further ones keep coming", async () => {
    await using world = new Simulation();
    const [contact, ...others] = await world.startMany(60);
    await joinInTurn(world, others, contact, 100);
    expect(statusOf(others[30], others[0])).toBe("up");
  });

  it("learn at once that a member is down", async () => {
    await using world = new Simulation();
    const [contact, downed] = await world.form(2);
    const others = await world.startMany(30);
    await joinInTurn(world, others, contact, 25);
    contact.cluster.down(downed.cluster.self);
    await world.clock.advance(30);
    expect(others.filter((system) => statusOf(downed, system) === "up")).toEqual([]);
  });
});
