import { JOIN_TOKENS } from "@rollcall/cluster";
import { expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";

it("a join policy sees the zone of each listed node that has one", async () => {
  await using world = new Simulation({ discovery: true });
  for (const zone of ["eu-1a", undefined])
    await world.start({ configure: (settings) => void Object.assign(settings.node, { zone }) });
  await world.clock.advance(10_000);
  const zones = new Map<string, string | undefined>();
  await world.start({
    configure(settings) {
      settings.register = (container) =>
        container.registerInstance(JOIN_TOKENS.policy, {
          choose(candidates) {
            for (const { host, metadata } of candidates) zones.set(host, metadata?.zone);
            return candidates;
          },
        });
    },
  });
  await world.united(world.systems);
  expect(Object.fromEntries(zones)).toStrictEqual({ "10.0.0.1": "eu-1a", "10.0.0.2": undefined });
});
