import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { quietLogger } from "../src/index.js";

const OLD = "q8Zr1mT4vXk7Lp2Wd9Hs5Bn3";
const NEW = "Jc6Yf0Ga8Ue2Ri5Ko7Nx1Mw4";

function start(world: SimulatedCluster, secret: string, variable = secret) {
  vi.stubEnv("ROLLCALL_SECRET", variable);
  return world.start({ configure: (settings) => void Object.assign(settings, { secret }) });
}

it.each([
  [OLD, `${OLD},${NEW}`],
  [`${OLD},${NEW}`, `${NEW},${OLD}`],
  [`${NEW},${OLD}`, NEW],
])("without a backend, nodes with ROLLCALL_SECRET=%s and %s form a cluster", async (one, other) => {
  await using world = new SimulatedCluster({ discovery: true });
  const systems = [await start(world, one), await start(world, other)];
  await world.clock.advance(10_000);
  expect(systems.map(({ cluster }) => cluster.situation.code)).toEqual(["UP", "UP"]);
});

it.each([`${OLD},${NEW}`, `${OLD}\n`])(
  "a node joins one that takes %j as one secret from its settings",
  async (secret) => {
    await using world = new SimulatedCluster({ discovery: true });
    const systems = [await start(world, secret, ""), await start(world, secret)];
    await world.clock.advance(10_000);
    expect(systems.map(({ cluster }) => cluster.situation.code)).toEqual(["UP", "UP"]);
  },
);

it("a node with the wrong secret is not advised to run alone", async () => {
  const warn = vi.fn();
  await using world = new SimulatedCluster({
    discovery: true,
    configure: (settings) => {
      settings.logger = { ...quietLogger, warn };
    },
  });
  for (const secret of [OLD, OLD, NEW]) await start(world, secret);
  await world.clock.advance(30_000);
  const logged = JSON.stringify(warn.mock.calls);
  expect(logged).toContain("this node is not up yet");
  expect(logged).not.toContain("run this one alone");
});
