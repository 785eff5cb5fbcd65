import {
  type ClusterSettings,
  type ClusterSystem,
  keepMajority,
  leaseMajority,
  timeoutDowning,
} from "@rollcall/cluster";
import { inMemoryLease } from "@rollcall/core/lease";
import { describe, expect, it } from "vitest";
import { areUnited, Simulation, statusOf } from "../../../testkit/test/support/simulation.js";

const configure = (settings: ClusterSettings) => {
  settings.downing = leaseMajority();
};
const hosts = (...numbers: number[]) => numbers.map((number) => `10.0.0.${number}`);
const isUp = (system: ClusterSystem) => statusOf(system, system) === "up";

describe("two nodes with a lease", () => {
  it.each([0, 1])("if node %i is killed, the other one goes on within three seconds", async (killed) => {
    await using world = new Simulation({ leases: true, configure });
    const systems = await world.form(2);
    await world.clock.advance(5_000);
    const [gone, left] = (killed === 0 ? systems : systems.toReversed()) as [ClusterSystem, ClusterSystem];
    world.kill(gone);
    await world.united([left], 3_000);
    await world.clock.advance(60_000);
    expect(areUnited([left])).toBe(true);
  });

  it("a pause of two seconds downs no node, whenever it begins", async () => {
    for (let afterMs = 0; afterMs < 1_000; afterMs += 50) {
      await using world = new Simulation({ seed: afterMs, leases: true, configure });
      const [a, b] = await world.form(2);
      await world.clock.advance(afterMs);
      world.pause(b, 2_000);
      await world.clock.advance(10_000);
      expect(areUnited([a, b]), `after ${afterMs} ms`).toBe(true);
    }
  });

  it("if the network splits, one node goes on and the other one ends", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b] = await world.form(2);
    world.network.partition(hosts(1), hosts(2));
    await world.united([a], 12_000);
    expect(await world.clock.settle(b.terminated)).toEqual({ reason: "downed" });
  });

  it("if the first node does not reach the registry either, the second one goes on", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b] = await world.form(2);
    world.network.partition(hosts(1), hosts(2));
    world.leases.cutOff(hosts(1));
    await world.clock.settle(a.terminated);
    expect(areUnited([b])).toBe(true);
  });
});

describe("a registry that is away", () => {
  it("an hour without it changes nothing while no member is missing", async () => {
    await using world = new Simulation({ leases: true, configure });
    const systems = await world.form(3);
    world.leases.stall();
    await world.clock.advance(3_600_000);
    expect(areUnited(systems)).toBe(true);
    world.leases.recover();
    await world.clock.advance(20_000);
    expect(areUnited(systems)).toBe(true);
  });

  it("if a member crashes meanwhile, the others go down, but not if it restarts soon", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.leases.fail();
    world.kill(c);
    await world.clock.advance(10_000);
    expect(a.cluster.explain().downing.because).toMatch(/asks for the lease .*registry is unavailable.* goes down/);
    const again = await world.restart(c);
    await world.join([again], a);
    await world.united([a, b, again]);
    await world.clock.advance(60_000);
    expect(areUnited([a, b, again])).toBe(true);
    world.kill(b);
    await world.clock.advance(30_000);
    expect([a, again].filter(isUp)).toEqual([]);
  });
});

describe("a registry that is lost after a downing", () => {
  it("the side that cannot keep the lease goes down, because a slower side may get it", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.network.partition(hosts(1, 2), hosts(3));
    world.leases.cutOff(hosts(3));
    await world.united([a, b]);
    world.leases.cutOff(hosts(1, 2, 3));
    await world.clock.until(() => world.leases.store.ownerOf("simulated/$majority") === undefined);
    world.leases.cutOff(hosts(1, 2));
    await world.clock.advance(30_000);
    expect([a, b, c].map(isUp)).toEqual([false, false, true]);
  });

  it("the side goes on if it gets the lease back in time, and then releases it", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.kill(c);
    await world.united([a, b]);
    world.leases.fail();
    await world.clock.advance(25_000);
    world.leases.recover();
    await world.clock.advance(60_000);
    expect(areUnited([a, b])).toBe(true);
    expect(world.leases.store.ownerOf("simulated/$majority")).toBeUndefined();
  });

  it("the side goes down as soon as it learns that another one has taken its lease", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b] = await world.form(2);
    world.network.partition(hosts(1), hosts(2));
    world.leases.cutOff(hosts(2));
    await world.united([a], 12_000);
    world.leases.cutOff(hosts(1));
    world.leases.store.lose();
    await world.united([b]);
    world.leases.recover();
    await world.clock.advance(6_000);
    expect([a, b].map(isUp)).toEqual([false, true]);
  });

  it("if the owner leaves, the next node takes the lease, even if it never saw the downed member unreachable", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.network.partition(hosts(1, 2), hosts(3));
    a.cluster.down(c.cluster.self);
    await world.clock.settle(a.shutdown());
    await world.clock.advance(60_000);
    expect([b, c].map(isUp)).toEqual([true, false]);
  });

  it("if the owner leaves, and the next node does not reach the registry, their side goes down", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.network.partition(hosts(1, 2), hosts(3));
    world.leases.cutOff(hosts(2, 3));
    await world.united([a, b]);
    await world.clock.settle(a.shutdown());
    world.leases.cutOff(hosts(2));
    await world.clock.advance(25_000);
    expect([b, c].map(isUp)).toEqual([false, true]);
  });

  it("a cluster goes on without the registry if the missing member was downed by hand", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c] = await world.form(3);
    world.leases.fail();
    world.kill(c);
    await world.clock.advance(5_000);
    b.cluster.down(c.cluster.self);
    await world.clock.advance(120_000);
    expect(areUnited([a, b])).toBe(true);
  });
});

it("a node without a leader closes the connection to an unreachable member that it has downed", async () => {
  const waiting = (settings: ClusterSettings) => {
    configure(settings);
    settings.formation.minimumMembers = 3;
  };
  await using world = new Simulation({ leases: true, configure: waiting });
  const [a, b] = await world.startMany(2);
  await world.join([b], a);
  world.network.partition(hosts(1), hosts(2));
  await world.clock.until(() => statusOf(a, b) === "down");
  await world.clock.advance(5_000);
  expect(a.cluster.explain().held.associations).toBe(0);
});

it("a majority without the lease is down before the other side releases it", async () => {
  await using world = new Simulation({ leases: true, configure });
  const [first, ...others] = await world.form(5);
  const majority = others.map(({ cluster }) => cluster.self.host);
  world.network.partition(hosts(1), majority);
  for (const { cluster } of others) first.cluster.down(cluster.self);
  await world.clock.until(() => !others.some(isUp), 29_000);
  await world.clock.advance(60_000);
  expect(isUp(first)).toBe(true);
});

describe("several crashes with a lease", () => {
  it("the others survive the crash of a node that still has the lease for an earlier one", async () => {
    await using world = new Simulation({ leases: true, configure });
    const [a, b, c, d, e] = await world.form(5);
    world.kill(e);
    await world.united([a, b, c, d]);
    world.kill(a);
    await world.united([b, c, d], 30_000);
    await world.clock.advance(60_000);
    expect(areUnited([b, c, d])).toBe(true);
    expect(world.leases.store.ownerOf("simulated/$majority")).toBeUndefined();
  });
});

describe("options of leaseMajority", () => {
  it("a lease of its own needs no settings.lease, and its check shows in explain()", async () => {
    await using world = new Simulation();
    const lease = inMemoryLease({ clock: world.clock });
    const system = await world.start({
      configure: (settings) => {
        settings.downing = leaseMajority({ lease });
      },
    });
    await world.clock.advance(100);
    expect(system.cluster.explain().leases).toEqual([{ name: "memory", check: "passed", keys: [] }]);
  });

  it("a node with another strategy is not disturbed", async () => {
    await using world = new Simulation({ leases: true, configure });
    const older = await world.start({
      configure: (settings) => {
        settings.downing = keepMajority();
      },
    });
    const [b, c] = await world.startMany(2);
    await world.join([b, c], older);
    await world.united([older, b, c]);
    world.kill(c);
    await world.united([older, b], 30_000);
  });

  it("if the oldest node leaves the decision to the leader, the leader asks for the lease after a while", async () => {
    await using world = new Simulation({ leases: true, configure });
    const leader = await world.start();
    const older = await world.start({
      configure: (settings) => {
        settings.downing = timeoutDowning();
      },
    });
    const [c, d] = await world.startMany(2);
    await world.join([c], older);
    await world.united([older, c]);
    await world.join([leader, d], older);
    await world.united([leader, older, c, d]);
    world.kill(c);
    await world.united([leader, older, d], 60_000);
  });

  it.each([{ lease: {} }, { holdMs: -1 }, { size: 3 }])("invalid ones are refused: %j", (options) => {
    expect(() => leaseMajority(options as never)).toThrow(/leaseMajority/);
  });
});
