import { expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

it("explain() shows how a member was lost after it has been removed, newest change first", async () => {
  await using world = new Simulation();
  const [a, b, c] = await world.startMany(3);
  await world.join([b, c], a);
  await world.united([a, b, c]);
  const lost = c.cluster.self;
  world.kill(c);
  await world.clock.until(() => a.cluster.membership.get(lost.id) === undefined);
  await world.clock.advance(60_000);
  const changes = a.cluster.explain().changes.filter(({ node }) => node === lost.toString());
  expect(changes.map(({ change }) => change)).toEqual(["removed", "down", "unreachable", "up", "joining"]);
  expect(changes[0]?.agoMs).toBeCloseTo(60_000, -2);
});

it("explain() keeps the latest 50 changes", async () => {
  await using world = new Simulation();
  const [a, ...others] = await world.startMany(30);
  await world.join(others, a);
  await world.united([a, ...others]);
  const { changes } = a.cluster.explain();
  expect(changes).toHaveLength(50);
  expect(changes.map(({ agoMs }) => agoMs)).toEqual(changes.map(({ agoMs }) => agoMs).sort((x, y) => x - y));
});

it("explain() tells whether a member that is down has left, has ended, fell silent or was downed", async () => {
  await using world = new Simulation();
  const [a, b, c, d, e] = await world.startMany(5);
  await world.join([b, c, d, e], a);
  await world.united([a, b, c, d, e]);
  await world.clock.settle(b.shutdown());
  world.kill(c);
  world.powerOff(d);
  a.cluster.down(e.cluster.self);
  await world.clock.advance(60_000);
  const downs = a.cluster.explain().changes.filter(({ change }) => change === "down");
  const causes = [b, c, d, e].map(({ cluster }) => downs.find(({ node }) => node === String(cluster.self))?.cause);
  expect(causes).toEqual(["left", "ended", "silent", "downed"]);
});
