import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { findEntities } from "../../src/findings/entities.js";
import { pictureFrom } from "../support/picture.js";

class Room extends DistributedActor.with("enter") {
  enter(): void {}
}

it("the page counts the entities that all nodes report", async () => {
  await using world = new SimulatedCluster({ seed: 9 });
  const first = await world.start();
  const second = await world.start();
  await world.clock.settle(second.cluster.join(first.cluster.self));
  const rooms = [first, second].map((system: ClusterSystem) => entities(system).host("room", Room));
  await world.clock.advance(2_000);
  const keys = Array.from({ length: 20 }, (_, index) => String(index));
  await world.clock.settle(Promise.all(keys.map((key) => rooms[0]?.get(key).enter())));
  expect(findEntities(pictureFrom(world, first))).toEqual([
    { type: "room", live: 20, hosts: 2, waitingCalls: 0, problem: undefined },
  ]);
});
