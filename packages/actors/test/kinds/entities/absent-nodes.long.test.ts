import { withOptions } from "@rollcall/cluster/actors";
import { actorsOf } from "@rollcall/cluster/internal";
import { expect, it } from "vitest";
import { leaveWithin } from "../../../../cluster/test/sides/leave-within.js";
import { unplug } from "../../../../cluster/test/sides/support.js";
import { seeds } from "../../../../membership/test/support/seeds.js";
import { silentWorld } from "../../support/silent-world.js";
import { StoredWorld } from "../../support/stored-world.js";

it("the tenure of a member expires while it is missing, also if it never becomes unreachable", async () => {
  await using world = new StoredWorld(
    {},
    {
      configure: (settings) =>
        void Object.assign(settings.failureDetector, { suspicionMinMs: 60_000, suspicionMaxMs: 60_000 }),
    },
  );
  const [first, owner] = [await world.add(), await world.add()];
  await world.outcome(first.boxes.get("a").add());
  unplug(world, owner.system);
  await world.clock.advance(5_000);
  expect(actorsOf(first.system).node.member(owner.system.cluster.self.id)?.reachability).toBe("reachable");
  first.system.cluster.down(owner.system.cluster.self);
  expect(await world.clock.settle(first.boxes.get("a").add(), 300)).toBe(2);
});

it("the tenure of a predecessor expires from when a type is hosted, before its first call", async () => {
  await using world = new StoredWorld();
  const { boxes, system } = await world.add();
  await world.outcome(boxes.get("a").add());
  world.kill(system);
  const successor = await world.start();
  Object.assign(actorsOf(successor).node.guard?.() ?? {}, { absent: () => [system.cluster.self.id] });
  const box = world.host(successor).get("a");
  await world.clock.advance(2_000);
  expect(await world.clock.settle(box.add(), 300)).toBe(2);
});

it("calls wait on their node if the next owner of their key is silent", async () => {
  await using scene = await silentWorld("a lease");
  const { clock, counters, keys, owner, silent, world } = scene;
  const add = (count: number) =>
    Promise.all(keys.slice(0, count).map((key) => withOptions(counters.get(key), { timeoutMs: 30_000 }).add()));
  await clock.settle(add(20));
  unplug(world, silent);
  await clock.settle(leaveWithin(owner, 7_000));
  expect(await clock.settle(add(40))).toEqual([...Array(20).fill(2), ...Array(20).fill(1)]);
});

it("a node that joins after a crash does not wait for the tenure of the crashed node", async () => {
  await using world = new StoredWorld({}, { backend: true });
  const [first, owner] = [await world.add(), await world.add()];
  await world.outcome(first.boxes.get("a").add());
  world.kill(owner.system);
  await world.clock.advance(1_500);
  const { boxes } = await world.add();
  expect(await world.clock.settle(boxes.get("a").add(), 300)).toBe(2);
  // The registry keeps a timer until the announcement of the crashed node expires.
  await world.clock.advance(15_000);
});

it("the tenure of a node that crashes during an outage of the store expires from when the store is back", async () => {
  await using world = new StoredWorld({}, { backend: true });
  const [first, owner] = [await world.add(), await world.add()];
  await world.outcome(first.boxes.get("a").add());
  world.store.fail();
  world.kill(owner.system);
  await world.clock.advance(10_000);
  world.store.recover();
  await world.clock.advance(2_000);
  expect(await world.clock.settle(first.boxes.get("a").add(), 300)).toBe(2);
});

it.for(seeds(4))("a new host asks another one about its store if the first goes down (seed %i)", async (seed) => {
  await using world = new StoredWorld({}, { seed });
  const [first, silent] = [await world.add(), await world.add()];
  await world.outcome(first.boxes.get("a").add());
  const joiner = await world.start();
  await world.join([joiner], first.system);
  await world.clock.advance(1_000);
  unplug(world, silent.system);
  const box = world.host(joiner).get("b");
  await world.clock.advance(500);
  first.system.cluster.down(silent.system.cluster.self);
  await world.clock.advance(2_000);
  expect(await world.clock.settle(box.add(), 300)).toBe(1);
});
