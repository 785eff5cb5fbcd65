import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import type { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import { byLease, form, formGoingOn, hostOf, idsOf, isUp, KEY } from "./support/recorded-cluster.js";

describe("the log", () => {
  /** The lines about the record after a fault of the last of three nodes. */
  async function linesAfter(fault: (world: SimulatedCluster, node: ClusterSystem) => unknown) {
    const { infos, nodes, world } = await form(3);
    const { address, id } = nodes[2].cluster.self;
    await fault(world, nodes[2]);
    await world.clock.advance(20_000);
    const lines = infos.filter(({ message }) => /accus|from the member list/.test(message));
    for (const { members } of lines) expect(members).toEqual([`${address}#${id}`]);
    return lines.map(({ message }) => message);
  }

  it("names a member that is cut off when it is accused, objects and is removed", async () => {
    expect(
      await linesAfter((world, node) => world.network.partition([hostOf(node)], ["10.0.0.1", "10.0.0.2"])),
    ).toEqual([
      "accused members that do not respond",
      "objected to the accusation of members that run",
      "removed accused members from the member list",
    ]);
  });

  it("says that the accusation of a stalled member has ended", async () => {
    const lines = await linesAfter((world, node) => world.pause(node, 5_000));
    expect([lines[0], lines.at(-1)]).toEqual([
      "accused members that do not respond",
      "ended the accusation of members",
    ]);
  });

  it("names a member that has left, without an accusation", async () => {
    expect(await linesAfter((world, node) => world.clock.settle(node.shutdown()))).toEqual([
      "removed members that have ended from the member list",
    ]);
  });
});

describe("the cluster record", () => {
  it.for([
    { size: 3, withoutRegistry: "suspend", most: 6 },
    { size: 12, withoutRegistry: "suspend", most: 24 },
    { size: 3, withoutRegistry: "continue", most: 4 },
    { size: 12, withoutRegistry: "continue", most: 4 },
  ] as const)(
    "lists $size members with $withoutRegistry, which at rest read it $most times a second and do not write it",
    async ({ most, size, withoutRegistry }) => {
      const { nodes, recorded, values, world } = await form(size + 1, true, true, 1, { withoutRegistry });
      await world.clock.settle(nodes[0].shutdown());
      await world.clock.advance(10_000);
      const [reads, writes] = [vi.spyOn(values, "get"), vi.spyOn(values, "set")];
      await world.clock.advance(60_000);
      expect(reads.mock.calls.length / 60).toSatisfy((perSecond: number) => perSecond >= 2 && perSecond <= most);
      expect([writes.mock.calls, recorded()]).toEqual([[], idsOf(world.running)]);
    },
  );

  it("lets a majority with continue go on without the registry after a crash, and explains why no node goes down", async () => {
    const { msUntil, nodes, running, world } = await formGoingOn(3);
    world.leases.fail();
    world.kill(nodes[2]);
    await world.clock.advance(120_000);
    const { downing, leases } = nodes[0].cluster.explain();
    expect([world.running.map(isUp), running().map(hostOf)]).toEqual([[true, true], ["10.0.0.1"]]);
    expect(downing.because).toContain("until the cluster record can be used: simulated: the registry is unavailable.");
    expect(leases?.[0]?.requestProblem).toContain("unavailable");
    world.leases.recover();
    expect(await msUntil(() => nodes[0].cluster.membership.size === 2)).toBeLessThan(1_500);
  });

  it("suspends the nodes while a member is silent and the registry fails, and does not wait again afterwards", async () => {
    const { msUntil, nodes, running, world } = await form(3);
    world.leases.fail();
    world.powerOff(nodes[2]);
    await world.clock.advance(60_000);
    expect([world.running.map(isUp), running().length]).toEqual([[true, true], 0]);
    world.leases.recover();
    expect(await msUntil(() => nodes[0].cluster.membership.size === 2 && running().length === 1)).toBeLessThan(2_000);
  });

  it.for([false, true])(
    "admits a restarted process in place of its predecessor, which cannot find the cluster in an outage (store: %s)",
    async (hasStore) => {
      // Without a store, the singleton is to move during the outage.
      const withoutRegistry = hasStore ? "suspend" : "continue";
      const { msUntil, nodes, running, start, world } = await form(2, true, hasStore, 1, { withoutRegistry });
      for (const part of [world.leases, world.registry]) part.fail();
      world.kill(nodes[0]);
      await world.clock.advance(1_000);
      const restarted = await start(hostOf(nodes[0]));
      // With a store, the new process cannot join yet. The other node is alone then, and needs the registry.
      const isReplaced = () => nodes[1].cluster.membership.get(nodes[0].cluster.self.id)?.status !== "up";
      expect(await msUntil(() => (hasStore ? isReplaced() : running().length === 1))).toBeLessThan(5_000);
      await world.clock.advance(hasStore ? 2_000 : 0);
      expect(restarted.cluster.situation.message).toContain(
        hasStore ? "waits for its database" : "cannot use the member list in the registry",
      );
      world.leases.recover();
      expect(await msUntil(() => isUp(restarted) && running().length === 1)).toBeLessThan(1_500);
    },
  );

  it("lets new nodes become up, and keeps the lease of the formation, while only the leader lacks the registry", async () => {
    const { msUntil, nodes, start, world } = await form(3);
    world.leases.cutOff([hostOf(nodes[0])]);
    await world.clock.advance(40_000);
    expect(world.leases.store.ownerOf("simulated/$first")).toBeDefined();
    const added = await start();
    expect(await msUntil(() => isUp(added))).toBeLessThan(1_500);
  });

  it("lets suspended nodes with continue resume without the registry when the silent member returns", async () => {
    const { msUntil, nodes, running, world } = await formGoingOn(3);
    world.leases.fail();
    world.pause(nodes[2], 20_000);
    await world.clock.advance(19_900);
    expect(running().length).toBe(0);
    expect(await msUntil(() => running().length === 1)).toBeLessThan(3_000);
  });

  it("keeps a suspended majority stopped when the member that has removed it refuses connections", async () => {
    const { nodes, running, start, world } = await form(3);
    const majority = nodes.slice(0, 2).map(hostOf);
    world.leases.cutOff(majority);
    world.network.cut(majority, ["10.0.0.4"]);
    const heal = world.network.cut(majority, [hostOf(nodes[2])]);
    await world.clock.advance(15_000);
    await world.clock.settle((await start()).cluster.joined());
    world.kill(nodes[2]);
    heal();
    await world.clock.advance(15_000);
    expect(running().map(hostOf)).toEqual(["10.0.0.4"]);
  });

  it("downs one end of a broken link within 20 s, and admits its restart only when the link works", async () => {
    const { msUntil, nodes, start, world } = await form(3);
    const heal = world.network.cut([hostOf(nodes[1])], [hostOf(nodes[2])]);
    expect(await msUntil(() => !isUp(nodes[2]))).toBeLessThan(20_000);
    await world.clock.settle(nodes[2].terminated);
    const restarted = await start(hostOf(nodes[2]));
    await world.clock.advance(5_000);
    expect(restarted.cluster.situation.message).toContain("no connection to 10.0.0.2:7337");
    heal();
    expect(await msUntil(() => isUp(restarted))).toBeLessThan(5_000);
  });

  it("keeps a new node with a broken link out while it takes the other end for missing", async () => {
    const { nodes, recorded, start, world } = await form(3);
    world.network.cut([hostOf(nodes[1])], ["10.0.0.4"]);
    await start();
    world.pause(nodes[1], 4_000);
    await world.clock.advance(8_000);
    expect(recorded()).toEqual(idsOf(nodes));
  });

  it("keeps a node from becoming up alone whose cluster has left before it could read the record", async () => {
    const { nodes, running, start, world } = await form(1);
    world.leases.cutOff(["10.0.0.1", "10.0.0.2"]);
    const orphan = await start();
    await world.clock.advance(1_000);
    await world.clock.settle(nodes[0].shutdown());
    world.network.cut(["10.0.0.1"], ["10.0.0.2"]);
    world.leases.cutOff(["10.0.0.2"]);
    await world.clock.settle((await start("10.0.0.1")).cluster.joined());
    world.leases.recover();
    await world.clock.advance(40_000);
    expect([isUp(orphan), running().map(hostOf)]).toEqual([false, ["10.0.0.1"]]);
  });

  it.for([false, true])(
    "keeps a removed node stopped when it meets a new process at the address of the winner (store: %s)",
    async (hasStore) => {
      const { nodes, running, start, world } = await form(2, true, hasStore);
      world.leases.cutOff([hostOf(nodes[0])]);
      const heal = world.network.cut([hostOf(nodes[0])], [hostOf(nodes[1])]);
      // Otherwise the news of its removal would arrive when the link heals.
      world.network.swallow(hostOf(nodes[1]), hostOf(nodes[0]));
      await world.clock.advance(15_000);
      world.kill(nodes[1]);
      await world.clock.settle((await start(hostOf(nodes[1]))).cluster.joined());
      heal();
      for (let step = 0; step < 5_000 && isUp(nodes[0]); step++) {
        expect(nodes[0].cluster.explain().downing.suspended).toBeDefined();
        await world.clock.advance(2);
      }
      // The new cluster has a new secret, so only the database can tell the node.
      if (hasStore) world.leases.recover();
      await world.clock.advance(hasStore ? 16_000 : 1_000);
      expect([isUp(nodes[0]), running().map(hostOf)]).toEqual([false, [hostOf(nodes[1])]]);
    },
  );

  it("lets a node without the registry resume when its side has removed the silent member", async () => {
    const { msUntil, nodes, running, world } = await form(4);
    world.leases.cutOff([hostOf(nodes[1])]);
    world.powerOff(nodes[0]);
    expect(await msUntil(() => running().includes(nodes[1]))).toBeLessThan(14_000);
  });

  it("keeps the restart of a node that has left in a partition from forming a second cluster", async () => {
    const { nodes, start, world } = await form(0);
    nodes.push(await start(undefined, (settings) => void Object.assign(settings.leave, { stepTimeoutMs: 100 })));
    await world.clock.advance(1_000);
    nodes.push(await start());
    await world.clock.advance(5_000);
    world.network.cut([hostOf(nodes[0])], [hostOf(nodes[1])]);
    await world.clock.settle(nodes[0].shutdown());
    const restarted = await start("10.0.0.3");
    world.network.cut([hostOf(restarted)], [hostOf(nodes[1])]);
    await world.clock.advance(30_000);
    expect([isUp(nodes[1]), isUp(restarted)]).toEqual([true, false]);
  });

  it.each(["its tombstone", "its absence"])("downs a node that reads %s long after its removal", async (sign) => {
    const { msUntil, nodes, record, values, world } = await form(3);
    world.network.partition([hostOf(nodes[0])], nodes.slice(1).map(hostOf));
    world.leases.cutOff([hostOf(nodes[0])]);
    await world.clock.advance(120_000);
    expect(isUp(nodes[0])).toBe(true);
    if (sign === "its absence")
      values.set(KEY, { value: JSON.stringify({ ...record(), tombstones: [] }), version: "x" });
    world.leases.recover();
    expect(await msUntil(() => !isUp(nodes[0]))).toBeLessThan(2_000);
    expect(nodes.map(isUp)).toEqual([false, true, true]);
  });

  it.each(["has vanished", "has gone back", "is damaged"])(
    "is written again, with a warning, if it %s",
    async (what) => {
      const { recorded, start, values, warnings, world } = await form(2);
      const backup = values.get(KEY) ?? { value: "", version: "" };
      await world.clock.settle((await start()).cluster.joined());
      await world.clock.advance(5_000);
      if (what === "has vanished") values.delete(KEY);
      else values.set(KEY, what === "is damaged" ? { ...backup, value: '{"format":1,"members":[7]}' } : backup);
      world.leases.store.lose();
      await world.clock.advance(10_000);
      expect([recorded(), warnings]).toEqual([
        idsOf(world.systems),
        [expect.stringContaining(`the member list in the registry ${what}`)],
      ]);
    },
  );

  it("of a later release is left alone, and the node says why it is not up", async () => {
    const { start, values, world } = await form(0);
    values.set(KEY, { value: '{"format":2}', version: "later" });
    const { cluster } = await start();
    await world.clock.advance(30_000);
    expect(cluster.situation.message).toContain("format 2 of a later release. Upgrade this node");
    expect(values.get(KEY)?.version).toBe("later");
  });

  it("leaves the decisions to leases while a member has a strategy of its own", async () => {
    const { nodes, record, recorded, start, world } = await form(3);
    const arbiters = () =>
      new Set([record().arbiter, ...nodes.map(({ cluster }) => cluster.explain().downing.record?.arbiter)]);
    const visitor = await start(undefined, byLease);
    await world.clock.settle(visitor.cluster.joined());
    await world.clock.advance(5);
    expect(arbiters()).toEqual(new Set(["leases"]));
    await world.clock.settle(visitor.shutdown());
    await world.clock.advance(1_000);
    expect([arbiters(), recorded()]).toEqual([new Set(["record"]), idsOf(nodes)]);
  });

  it("keeps a stalled member for the suspicion that the program has set", async () => {
    const { start, world } = await form(0);
    const patient = ({ failureDetector }: ClusterSettings) => ({
      ...failureDetector,
      suspicionMinMs: 60_000,
      suspicionMaxMs: 60_000,
    });
    const configure = (settings: ClusterSettings) =>
      void Object.assign(settings, { failureDetector: patient(settings) });
    const nodes = [await start(undefined, configure), await start(undefined, configure)] as const;
    await world.clock.advance(5_000);
    world.pause(nodes[0], 55_000);
    await world.clock.advance(70_000);
    expect(nodes.map(isUp)).toEqual([true, true]);
  });
});

describe("after all nodes with a backend have crashed", () => {
  it.each([
    [1, 400],
    [3, 2_300],
  ])("one of %i is up again in its place within %i ms", async (size, limitMs) => {
    const { msUntil, nodes, start, world } = await form(size);
    for (const node of nodes) world.kill(node);
    const successor = await start(hostOf(nodes.at(-1) ?? nodes[0]));
    expect(await msUntil(() => isUp(successor))).toBeLessThan(limitMs);
  });

  it("a process on the same machine does not take closed connections for the proof that a node has ended", async () => {
    const { nodes, start, world } = await form(1);
    const { host, port } = nodes[0].cluster.self;
    world.kill(nodes[0]);
    await world.network.transport(host).listen({ host, port }, (connection) => connection.destroy());
    const neighbour = await start(host, (settings) => void Object.assign(settings.node, { port: port + 1 }));
    await world.clock.advance(8_000);
    expect(neighbour.cluster.situation.code).toBe("AWAITING_FORMATION");
  });

  it("a process on another machine takes a refusal for no proof, because a firewall can refuse connections, too", async () => {
    const { msUntil, nodes, start, world } = await form(1);
    world.kill(nodes[0]);
    const stranger = await start();
    const tookMs = await msUntil(() => isUp(stranger));
    expect([tookMs > 9_500, isUp(stranger)]).toEqual([true, true]);
  });
});

describe.each([
  ["a backend", true],
  ["leaseMajority alone", false],
])("with %s", (_, hasBackend) => {
  it("another node decides within 5 s if the oldest one lacks the registry, and all healthy nodes stay", async () => {
    const { msUntil, nodes, world } = await form(4, hasBackend);
    world.leases.cutOff([hostOf(nodes[0])]);
    world.kill(nodes[2]);
    expect(await msUntil(() => nodes[1].cluster.membership.size === 3)).toBeLessThan(5_000);
    await world.clock.advance(5_000);
    world.leases.recover();
    await world.clock.advance(60_000);
    expect(world.running.map(isUp)).toEqual([true, true, true]);
  });

  it.each([2, 4])("the replacement of a silent machine among %i does not delay the next instance", async (size) => {
    const { msUntil, nodes, running, start, world } = await form(size, hasBackend);
    world.powerOff(nodes[0]);
    await world.clock.advance(8_000);
    await start();
    expect(await msUntil(() => running().length === 1)).toBeLessThan(4_000);
  });
});
