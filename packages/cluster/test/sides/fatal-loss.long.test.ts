import {
  type ClusterSystem,
  type DowningStrategy,
  downAll,
  keepMajority,
  keepOldest,
  leaseMajority,
  quietLogger,
  staticQuorum,
  timeoutDowning,
} from "@rollcall/cluster";
import { expect, it } from "vitest";
import { formed, isUp, worldWith } from "./support.js";

function worldThatWarns(strategy: DowningStrategy) {
  const warnings: object[] = [];
  const warn = (details: object, message: string) => void (/cannot survive/.test(message) && warnings.push(details));
  const world = worldWith(strategy, {
    configure: (settings) => {
      settings.logger = { ...quietLogger, warn };
    },
  });
  return Object.assign(world, { warnings });
}

const riskOf = ({ cluster }: ClusterSystem) => cluster.explain().downing.fatalLoss;

it.each<[string, number, boolean, DowningStrategy]>([
  ["keepMajority", 2, true, keepMajority()],
  ["keepMajority", 3, false, keepMajority()],
  ["a quorum of 3", 3, true, staticQuorum({ size: 3 })],
  ["a quorum of 3", 4, false, staticQuorum({ size: 3 })],
  ["keepOldest", 2, true, keepOldest()],
  ["keepOldest", 3, false, keepOldest()],
  ["keepOldest without downIfAlone", 5, true, keepOldest({ downIfAlone: false })],
  ["downAll", 3, true, downAll()],
  ["leaseMajority", 2, false, leaseMajority()],
  ["timeoutDowning", 2, false, timeoutDowning()],
])("with %s, %i nodes warn beforehand if and only if one crash ends them: %s", async (_, size, isFatal, strategy) => {
  await using world = worldThatWarns(strategy);
  const [first, ...others] = await formed(world, size);
  await world.clock.advance(30_000);
  expect(world.warnings).toHaveLength(isFatal ? size : 0);
  expect(riskOf(first)).toEqual(
    isFatal ? expect.stringContaining(`if ${first.cluster.self.address} crashes`) : undefined,
  );

  world.kill(first);
  await world.clock.advance(30_000);
  expect(others.some(isUp)).toBe(!isFatal);
});

it("a cluster warns when it has shrunk too far for its strategy, and the report ends when it has grown", async () => {
  await using world = worldThatWarns(keepMajority());
  const [first, , third] = await formed(world, 3);
  void third?.shutdown();
  await world.clock.advance(10_000);
  expect(world.warnings).toHaveLength(2);
  await world.start();
  await world.united(world.running);
  expect(riskOf(first)).toBeUndefined();
});
