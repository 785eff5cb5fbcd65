import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";

it("a node that is removed while its process is blocked names the block", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const logger = { debug() {}, info() {}, warn: vi.fn(), error() {} };
  await world.start();
  const blocked = await world.start({ configure: (settings) => void Object.assign(settings, { logger }) });
  await world.clock.advance(5_000);
  world.pause(blocked, 20_000);
  await world.clock.advance(20_000);
  await world.clock.settle(blocked.terminated);
  const cause = expect.stringMatching(/blocked or paused for \d+ ms.* before ClusterSystem\.start/);
  expect(logger.warn).toHaveBeenCalledWith(expect.objectContaining({ cause }), "expelled");
});
