import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { Ownership } from "../../src/sharding/index.js";

class Echo extends DistributedActor.with("key") {
  key(): string {
    return this.context.key;
  }
}

const NODES = 20;

it.each([NODES, 1])(
  "%i hosts among twenty nodes that become up together claim each shard about once",
  async (hosts) => {
    using received = vi.spyOn(Ownership.prototype, "receive");
    await using world = new SimulatedCluster({
      discovery: true,
      latencyMs: [1, 20],
      configure: (settings) => {
        settings.formation.minimumMembers = NODES;
      },
    });
    const calls: Promise<string>[] = [];
    for (let index = 0; index < NODES; index++) {
      const own = entities(await world.start());
      calls.push((index < hosts ? own.host("echo", Echo) : own.proxy("echo", Echo)).get(`${index}`).key());
    }
    expect(await world.clock.settle(Promise.all(calls))).toEqual([...calls.keys()].map(String));
    await world.clock.advance(2_000);

    const claims = received.mock.calls.flatMap(([, , messages]) => messages).filter(([, { kind }]) => kind === "claim");
    const shards = claims.reduce((sum, [, { shards }]) => sum + (shards?.length ?? 1), 0);
    expect(shards / 1_024 / (NODES - 1)).toBeLessThan(2);
  },
);
