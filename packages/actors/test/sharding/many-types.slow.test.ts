import type { ClusterSystem } from "@rollcall/cluster";
import { actorsOf, ReadinessGate, stoppingOf } from "@rollcall/cluster/internal";
import { expect, it } from "vitest";
import { keysUpTo } from "../support/stored-world.js";
import { type HostOfTypes, ManyTypes, ownedShards } from "./support/many-types.js";

const KEYS = keysUpTo(200);

const failFirst = (system: ClusterSystem, at: number) =>
  at === 0 && ReadinessGate.of(actorsOf(system)).begin().failed(["cache"]);

async function costOfStart(nodes: number, types: number) {
  await using world = new ManyTypes(types);
  const hosts = await world.add(nodes);
  expect(hosts.reduce((sum, host) => sum + ownedShards(host), 0)).toBe(1_024 * types);
  expect(world.locks.written).toBe(0);
  return { bytes: world.bytesOfTypeAndPair, messages: world.messages };
}

it("ten nodes that start together send under 1 kB for each type and pair", async () => {
  expect((await costOfStart(10, 4)).bytes).toBeLessThan(1_000);
});

it("a start with a hundred types takes hardly more messages than with one", async () => {
  const [one, many] = [await costOfStart(6, 1), await costOfStart(6, 100)];
  expect(many.messages).toBeLessThan(1.5 * one.messages);
});

it("a node that leaves with thousands of locks removes hardly any, and loses no write", async () => {
  await using world = new ManyTypes(10);
  const [leaver, stayer] = await world.add(2);
  await world.addToKeys(stayer, 200);
  await world.clock.advance(5_000);
  expect(world.locks.written).toBe(10_240);
  const leaving = leaver.system.shutdown();
  for (let count = 2; count < 12; count++) expect(await world.addToKeys(stayer, 5)).toEqual([count]);
  await world.clock.settle(leaving);
  expect(world.locks.removed).toBeLessThan(50);
  expect(await world.addToKeys(stayer, 200)).toEqual([12, 2]);
});

it("a node whose shutdown has begun gets no shards, and the node that stays gets all", async () => {
  await using world = new ManyTypes(3);
  const [first, second, stayer] = (await world.add(3)) as [HostOfTypes, HostOfTypes, HostOfTypes];
  await world.addToKeys(stayer, 20);
  for (const { system } of [first, second]) stoppingOf(system).beginDraining?.();
  await world.clock.advance(1_000);
  await world.clock.settle(first.system.shutdown());
  await world.clock.advance(2_000);
  expect([second, stayer].map(ownedShards)).toEqual([0, 3 * 1_024]);
  expect(await world.addToKeys(second, 20)).toEqual([2]);
});

it("if all nodes shut down, none takes shards from a leaving node, and fences still grow", async () => {
  await using world = new ManyTypes(1);
  const hosts = await world.add(4);
  for (let replaced = 0; replaced < 4; replaced++) {
    hosts.push(...(await world.add(1)));
    await world.clock.settle((hosts.shift() as HostOfTypes).system.shutdown());
  }
  const last = hosts.pop() as HostOfTypes;
  const fences = () => world.clock.settle(Promise.all(KEYS.map((key) => last.types[0]?.get(key).fence())));
  for (const system of world.running) stoppingOf(system).beginDraining?.();
  await world.clock.advance(1_000);
  for (const { system } of hosts) {
    const [before, owned] = [await fences(), ownedShards(last)];
    const moving = KEYS.map((key) => last.types[0]?.ownerOf(key) === String(system.cluster.self));
    const leaving = system.shutdown();
    await world.clock.until(() => system.cluster.membership.get(system.cluster.self.id)?.status === "down");
    expect(ownedShards(last)).toBe(owned);
    await world.clock.settle(leaving);
    await world.clock.advance(1_000);
    expect((await fences()).map((fence, at) => Number(fence) > Number(before[at]))).toEqual(moving);
  }
  // Its alarms and workers go on for as long as its shutdown takes.
  expect(ownedShards(last)).toBe(1_024);
});

it("a new host ceases to wait for an unproven one when a member crashes", async () => {
  await using world = new ManyTypes(1);
  const [old] = await world.add(1);
  const [, ready] = await world.add(2, failFirst);
  world.kill(old.system);
  await world.clock.advance(3_000);
  expect(ownedShards(ready)).toBe(1_024);
});

it("no call waits for a new host that never becomes ready, and the wait of the other new hosts ends", async () => {
  await using world = new ManyTypes(1);
  await world.add(1);
  const [, ready] = await world.add(2, failFirst);
  const begunAt = world.clock.now();
  expect(await world.addToKeys(ready, 20)).toEqual([1]);
  expect(world.clock.now() - begunAt).toBeLessThan(500);
  await world.clock.advance(10_000);
  expect(ownedShards(ready)).toBeGreaterThan(400);
});

it("a stored entity that is given up is not said to have lost its state", async () => {
  await using world = new ManyTypes(1);
  const [{ system, types }] = await world.add(1);
  types[0]
    ?.get("a")
    .hang()
    .catch(() => {});
  await world.clock.advance(500);
  await world.clock.settle(system.shutdown());
  expect(world.errors).toEqual([expect.stringContaining("did not stop in time. Its confirmed writes are stored")]);
});

it("stored entities that only wait for their turn to stop do not count as cut when the time is up", async () => {
  await using world = new ManyTypes(1);
  const [host] = await world.add(1);
  await world.addToKeys(host, 5);
  Object.assign(actorsOf(host.system).node.turns, { tryStep: () => false, step: () => new Promise(() => {}) });
  await world.clock.settle(stoppingOf(host.system).leave(2_000));
  expect([world.errors, stoppingOf(host.system).hasCutActors()]).toEqual([[], false]);
});
