import { type ClusterSettings, type ClusterSystem, keepMajority } from "@rollcall/cluster";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";

const configure = (settings: ClusterSettings) => {
  settings.downing = keepMajority();
};
const findings = (world: SimulatedCluster, system: ClusterSystem, about: RegExp) =>
  findAll(pictureFrom(world, system)).filter(({ what }) => about.test(what));

it("a setting that differs is a finding on both nodes, until the last one has the same value", async () => {
  await using world = new SimulatedCluster({ discovery: true });
  const systems = [await world.start({ configure }), await world.start({ configure }), await world.start()] as const;
  await world.clock.advance(5_000);
  for (const system of systems) {
    expect(findings(world, system, /differ/)).toMatchObject([
      {
        severity: "warning",
        what: "Members differ in settings.downing, which has to be the same on all of them.",
        more: expect.stringMatching(
          /^keep-majority .* on 10.0.0.1:7337 and 10.0.0.2:7337; timeout.* on 10.0.0.3:7337\.$/,
        ),
      },
    ]);
  }
  await world.clock.settle(systems[2].shutdown());
  expect(findings(world, systems[0], /differ/)).toEqual([]);
});

it("the next step does not come from a leader that had not noticed the unreachable member when it reported", async () => {
  await using world = new SimulatedCluster({ discovery: true, configure });
  const [first, second] = [await world.start(), await world.start(), await world.start()];
  await world.clock.advance(5_000);
  const [early] = pictureFrom(world, first).reports;
  world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
  await world.clock.advance(4_000);
  const picture = pictureFrom(world, second);
  const [found] = findAll({ ...picture, reports: picture.reports.with(0, early!) });
  expect(found?.more).toContain("What the cluster does: ");
  expect(found?.more).not.toContain(early?.explanation?.downing.because);
});

it("a node that is suspended says so, and the other side does not", async () => {
  await using world = new SimulatedCluster({ discovery: true, configure });
  const [first, , third] = [await world.start(), await world.start(), await world.start()];
  await world.clock.advance(5_000);
  world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
  await world.clock.advance(4_000);
  expect(findings(world, third, /suspended/)).toMatchObject([{ what: expect.stringContaining("on 10.0.0.3:7337,") }]);
  expect(first.cluster.explain().downing.suspended).toBeUndefined();
});
