import { type ClusterSettings, keepMajority, SWIM_PRESETS } from "@rollcall/cluster";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { pictureFrom } from "../support/picture.js";

type Change = (settings: ClusterSettings, world: SimulatedCluster) => Partial<ClusterSettings>;

/** The notices about two nodes with a backend, and with the same change of their settings. */
async function noticesOf(change: Change): Promise<string[]> {
  await using world = new SimulatedCluster({ backend: true, seed: 1 });
  const configure = (settings: ClusterSettings) => void Object.assign(settings, change(settings, world));
  const first = await world.start({ configure });
  await world.start({ configure });
  await world.clock.advance(60_000);
  return findAll(pictureFrom(world, first)).flatMap(({ severity, what }) => (severity === "notice" ? what : []));
}

it.each<[string, string, Change]>([
  ["cluster record", "downing", () => ({ downing: keepMajority() })],
  ["cluster record", "lease", (_, { clock, leases }) => ({ lease: leases.lease(clock, "10.0.0.1") })],
  [
    "cluster record",
    "formation.lease",
    ({ formation }, { clock, leases }) => ({ formation: { ...formation, lease: leases.lease(clock, "10.0.0.1") } }),
  ],
  [
    "tolerance of stalls",
    "failureDetector",
    ({ failureDetector }) => ({ failureDetector: { ...failureDetector, gossipFanout: 4 } }),
  ],
  ["suspension without the registry", "withoutRegistry", () => ({ withoutRegistry: "continue" })],
  ["generated secret", "insecure", () => ({ insecure: true })],
  ["generated secret", "discovery", (_, { registry }) => ({ discovery: registry.discovery() })],
])("explain says that the %s is turned off by settings.%s", async (protection, setting, change) => {
  expect(await noticesOf(change)).toEqual([
    `The ${protection} is turned off on 10.0.0.1:7337 and 10.0.0.2:7337, by settings.${setting}.`,
  ]);
});

it.each<[string, Change]>([
  ["no setting", () => ({})],
  ["a secret of the program", () => ({ secret: "k3Jx9vQ2mW7pL5tZ8cR1nB6y", insecure: true })],
  [
    "a more patient failure detector",
    () => ({ failureDetector: { ...SWIM_PRESETS.lan, suspicionMinMs: 20_000, suspicionMaxMs: 30_000 } }),
  ],
])("explain names no protection as turned off for %s", async (_, change) => {
  expect(await noticesOf(change)).toEqual([]);
});
