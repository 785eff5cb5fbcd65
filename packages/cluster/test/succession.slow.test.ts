import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { form, hostOf, isUp, KEY } from "./support/recorded-cluster.js";

const SEEDS = [1, 2, 3, 4];
const OTHERS = Array.from({ length: 9 }, (_, at) => `10.0.1.${at + 1}`);
const setting = (withoutRegistry: ClusterSettings["withoutRegistry"]) => (settings: ClusterSettings) =>
  void Object.assign(settings, { withoutRegistry });

/** The machines of these nodes lose their network. @returns what heals it */
function isolate(world: SimulatedCluster, nodes: readonly ClusterSystem[]): () => void {
  const hosts = nodes.map(hostOf);
  const heal = world.network.cut(hosts, OTHERS);
  for (const part of [world.leases, world.store]) part.cutOff(hosts);
  return () => {
    heal();
    for (const part of [world.leases, world.store]) part.cutOff([]);
  };
}

function lose(world: SimulatedCluster, nodes: readonly ClusterSystem[]): void {
  for (const node of nodes) {
    world.powerOff(node);
    world.network.powerOff(hostOf(node));
  }
}

/** Forms a cluster of so many processes, which are spread over so many machines. */
async function formOn(machines: number, size: number, seed = 1, configure?: (settings: ClusterSettings) => void) {
  const formed = await form(0, true, true, seed);
  for (let at = 0; at < size; at++) {
    const node = await formed.start(`10.0.0.${1 + (at % machines)}`, (settings) => {
      settings.node.port = 7337 + Math.floor(at / machines);
      configure?.(settings);
    });
    await formed.world.clock.settle(node.cluster.joined());
  }
  await formed.world.clock.advance(6_000 + 700 * seed);
  return { ...formed, nodes: formed.world.running };
}

describe.for([
  { size: 1, machines: 1 },
  { size: 3, machines: 1 },
  { size: 3, machines: 3 },
])("a cluster of $size on $machines machines", ({ machines, size }) => {
  it.for(SEEDS)("has stopped its instance before its replacement starts one (seed %i)", async (seed) => {
    const { msUntil, nodes, running, start, world } = await formOn(machines, size, seed);
    const heal = isolate(world, nodes);
    const replacement = await start(OTHERS[0]);
    let most = 0;
    const tookMs = await msUntil(() => {
      most = Math.max(most, running().length);
      return running().includes(replacement);
    });
    expect([most, tookMs <= 12_000]).toEqual([1, true]);
    heal();
    const isOver = () => {
      expect(
        running()
          .filter((node) => node !== replacement)
          .map(hostOf),
      ).toEqual([]);
      return !nodes.some(isUp) && running().length === 1;
    };
    expect(await msUntil(isOver)).toBeLessThan(2_000);
  });

  it.for(SEEDS)("stops no instance in an interruption of the registry of 5 s (seed %i)", async (seed) => {
    const { nodes, warnings, world } = await formOn(machines, size, seed);
    const heal = isolate(world, nodes);
    await world.clock.advance(5_000);
    heal();
    await world.clock.advance(10_000);
    expect(warnings.filter((message) => message.includes("stops what it owns"))).toEqual([]);
  });

  it("is suspended in a long outage of the registry, says why, and resumes after it", async () => {
    const { msUntil, nodes, running, world } = await formOn(machines, size);
    world.leases.fail();
    await world.clock.advance(600_000);
    expect([nodes.every(isUp), running().length]).toEqual([true, 0]);
    expect(nodes[0]?.cluster.explain().downing).toMatchObject({
      suspended: { missing: 0, hasStopped: true },
      because: expect.stringMatching(/registry has not confirmed.*unavailable/),
    });
    world.leases.recover();
    expect(await msUntil(() => running().length === 1)).toBeLessThan(3_000);
  });

  it.for([0, 1_200, 2_500, 3_700])(
    "has stopped before its replacement starts, if the registry returns for a read but not for a renewal (%i ms)",
    async (laterMs) => {
      const { nodes, running, start, world } = await formOn(machines, size);
      await world.clock.advance(laterMs);
      for (let round = 0; round < 2; round++) {
        const heal = isolate(world, nodes);
        await world.clock.advance(5_500);
        heal();
        world.network.cut(nodes.map(hostOf), OTHERS);
        await world.clock.advance(600);
      }
      isolate(world, nodes);
      await world.clock.advance(1_000);
      const replacement = await start(OTHERS[0]);
      for (let step = 0; step < 300; step++, await world.clock.advance(50)) expect(running().length).toBeLessThan(2);
      expect(running()).toEqual([replacement]);
    },
  );

  it.for(SEEDS)("leaves a record that lets a process at a new address start at once (seed %i)", async (seed) => {
    const { msUntil, nodes, recorded, running, start, world } = await formOn(machines, size, seed);
    await world.clock.settle(Promise.all(nodes.map((node) => node.shutdown())));
    for (const node of nodes) world.network.powerOff(hostOf(node));
    expect(recorded()).toEqual([]);
    await start(OTHERS[0]);
    expect(await msUntil(() => running().length === 1)).toBeLessThan(500);
  });
});

it("the only node stops its instance when it wakes from a pause in which it was replaced", async () => {
  const { nodes, start, world, running, msUntil } = await form(1);
  isolate(world, nodes);
  world.pause(nodes[0], 30_000);
  const replacement = await start(OTHERS[0]);
  await msUntil(() => running().includes(replacement));
  await world.clock.advance(22_000);
  expect(running().map(hostOf)).toEqual([OTHERS[0]]);
});

it("the only node begins no call in the first moment after a pause in which it was replaced", async () => {
  const { nodes, start, world, running, msUntil } = await form(1);
  let calls = 0;
  class Counter extends DistributedActor.with("add") {
    add() {
      calls++;
    }
  }
  const counter = nodes[0].singleton.host("counter", Counter);
  await world.clock.settle(counter.add());
  await world.clock.advance(1_000);
  const clock = world.clockOf(nodes[0]);
  isolate(world, nodes);
  clock.freeze();
  const replacement = await start(OTHERS[0]);
  await msUntil(() => running().includes(replacement));
  // Like a request that has waited in a socket, the call comes before all timers of the node.
  const outcome = counter.add().catch((error: unknown) => error);
  await world.clock.advance(0);
  clock.thaw("network");
  expect([await world.clock.settle(outcome), calls]).toEqual([expect.any(Error), 1]);
});

describe("settings.withoutRegistry", () => {
  it.for([
    [1, "continue", 1],
    [3, "continue", 1],
    [3, undefined, 0],
    [3, "suspend", 0],
  ] as const)(
    "of %i machines is %s, so a long outage of the registry leaves %i instance",
    async ([size, value, left]) => {
      const { running, start, world } = await form(0);
      for (let count = 0; count < size; count++)
        await world.clock.settle((await start(undefined, setting(value))).cluster.joined());
      await world.clock.advance(6_000);
      world.leases.fail();
      await world.clock.advance(120_000);
      expect([running().length, world.running.every(isUp)]).toEqual([left, true]);
    },
  );

  it("refuses to promise a suspension that needs the cluster record", async () => {
    const { start } = await form(0, false);
    await expect(start(undefined, setting("suspend"))).rejects.toThrow(/^settings.withoutRegistry .*has a backend/);
  });

  it.for(["auto", "stop"])("refuses the value %s", async (value) => {
    const { start } = await form(0);
    await expect(start(undefined, setting(value as never))).rejects.toThrow(/withoutRegistry.*"suspend" or "continue"/);
  });
});

describe.for([
  { size: 2, lacking: 1 },
  { size: 3, lacking: 2 },
  { size: 10, lacking: 9 },
])("if $lacking of $size nodes lose the registry", ({ lacking, size }) => {
  it.for(SEEDS)("no instance stops, because the reads of another member stand in (seed %i)", async (seed) => {
    const { nodes, running, warnings, world } = await form(size, true, true, seed);
    world.leases.cutOff(nodes.slice(0, lacking).map(hostOf));
    await world.clock.advance(60_000);
    expect(warnings.filter((message) => message.includes("stops what it owns"))).toEqual([]);
    expect(running().map(hostOf)).toEqual(["10.0.0.1"]);
  });

  it("they stop their instances when the last member loses it, although they still ask each other", async () => {
    const { msUntil, nodes, running, world } = await form(size);
    world.leases.cutOff(nodes.slice(0, lacking).map(hostOf));
    await world.clock.advance(20_000);
    world.leases.cutOff(nodes.map(hostOf));
    expect(await msUntil(() => running().length === 0)).toBeLessThan(8_100);
  });
});

it("a cluster that goes on without the registry ends when it finds the record of its replacement", async () => {
  const { msUntil, nodes, running, start, world } = await formOn(3, 3, 1, setting("continue"));
  isolate(world, nodes);
  const replacement = await start(OTHERS[0]);
  await msUntil(() => running().includes(replacement));
  world.leases.cutOff([]);
  expect(await msUntil(() => !nodes.some(isUp))).toBeLessThan(3_000);
  expect(isUp(replacement)).toBe(true);
});

describe("a process at a new address", () => {
  it.for([
    [1, "suspend", 0, 11_000],
    [1, "suspend", 60_000, 2_000],
    [3, "suspend", 0, 11_000],
    [3, "suspend", 60_000, 11_000],
    [3, "continue", 0, 21_000],
    [3, "continue", 60_000, 2_000],
  ] as const)(
    "replaces %i machines with %s that were lost %i ms ago within %i ms",
    async ([size, value, agoMs, limitMs]) => {
      for (const seed of SEEDS) {
        const { msUntil, nodes, running, start, world } = await formOn(size, size, seed, setting(value));
        await world.clock.advance(1_300 * seed);
        lose(world, nodes);
        await world.clock.advance(agoMs);
        for (const host of OTHERS.slice(0, size)) await start(host);
        expect(await msUntil(() => running().length === 1)).toBeLessThan(limitMs);
      }
    },
  );

  it("says what it waits for", async () => {
    const { nodes, start, world } = await form(1);
    lose(world, nodes);
    const { cluster } = await start(OTHERS[0]);
    await world.clock.advance(3_000);
    expect(cluster.situation.message).toMatch(/previous cluster, at 10.0.0.1:7337, does not respond.*up to 8 s/);
  });

  it("waits for the lease of a cluster that has promised nothing", async () => {
    const { nodes, start, values, world } = await form(1);
    lose(world, nodes);
    const stored = values.get(KEY)?.value.replace('"promise"', '"other"') ?? "";
    values.set(KEY, { value: stored, version: "older" });
    const next = await start(OTHERS[0]);
    await world.clock.advance(14_000);
    expect([isUp(next), values.get(KEY)?.version]).toEqual([false, "older"]);
  });
});

describe.for([1, 3])("a process that a filter keeps from a cluster of %i", (size) => {
  it.for(SEEDS)("does not disturb the cluster, and is up 3 s after the cluster has left (seed %i)", async (seed) => {
    const { msUntil, nodes, running, start, warnings, world } = await form(size, true, true, seed);
    world.network.cut(nodes.map(hostOf), OTHERS);
    const filtered = await start(OTHERS[0]);
    await world.clock.advance(60_000 + 2_300 * seed);
    expect([running().map(hostOf), warnings.filter((message) => /cut off|expelled/.test(message))]).toEqual([
      ["10.0.0.1"],
      [],
    ]);
    expect(filtered.cluster.situation.message).toContain("runs, but this node cannot join it");
    for (const node of nodes) await world.clock.settle(node.shutdown());
    expect(await msUntil(() => running().includes(filtered))).toBeLessThan(3_000);
  });

  it.for(SEEDS)("does not take its place after an outage of the registry, or a lost lease (seed %i)", async (seed) => {
    const { nodes, running, start, world } = await form(size, true, true, seed);
    world.network.cut(nodes.map(hostOf), OTHERS);
    const filtered = await start(OTHERS[0]);
    await world.clock.advance(5_000);
    world.leases.fail();
    await world.clock.advance(40_000);
    world.leases.cutOff(nodes.map(hostOf));
    await world.clock.advance(3_000);
    world.leases.recover();
    await world.clock.advance(30_000);
    world.leases.store.lose();
    await world.clock.advance(30_000);
    expect([nodes.every(isUp), isUp(filtered), running().length]).toEqual([true, false, 1]);
  });
});

it("the last of 20 machines replaces the others within 15 s", async () => {
  const { msUntil, nodes, running, world } = await form(20);
  lose(world, nodes.slice(0, -1));
  expect(await msUntil(() => running().length === 1)).toBeLessThan(15_000);
});

describe("when a zone takes a node and the leader of the registry", () => {
  it.for(SEEDS)("the singleton of the majority goes on through an election of 5 s (seed %i)", async (seed) => {
    const { nodes, warnings, world } = await form(3, true, true, seed);
    lose(world, [nodes[2]]);
    world.leases.cutOff(nodes.map(hostOf));
    await world.clock.advance(5_500);
    world.leases.recover();
    await world.clock.advance(15_000);
    expect(warnings.filter((message) => message.includes("stops what it owns"))).toEqual([]);
    expect(nodes[0].cluster.membership.size).toBe(2);
  });

  it.for(SEEDS)(
    "a minority replaces a majority that is cut off within 15 s, after that has stopped (seed %i)",
    async (seed) => {
      const { msUntil, nodes, running, world } = await form(3, true, true, seed);
      const majority = nodes.slice(0, 2).map(hostOf);
      world.network.cut(majority, [hostOf(nodes[2])]);
      world.leases.cutOff(majority);
      let most = 0;
      const tookMs = await msUntil(() => {
        most = Math.max(most, running().length);
        return running().includes(nodes[2]);
      });
      expect([most, tookMs < 15_000]).toEqual([1, true]);
    },
  );
});

it.for([1, 2])("%i refused processes that crash when they go down do not delay their successor", async (count) => {
  const { msUntil, running, start, world } = await form(0);
  const withSecret = (letter: string) => (settings: ClusterSettings) =>
    void Object.assign(settings, { secret: `${letter}3Jx9vQ2mW7pL5tZ8cR1nB6y` });
  const old = await start(undefined, withSecret("a"));
  await world.clock.settle(old.cluster.joined());
  for (const host of OTHERS.slice(0, count)) {
    const refused = await start(host, withSecret("b"));
    // As a program does that awaits this at its top level.
    refused.cluster.joined().catch(() => {
      world.leases.cutOff(
        OTHERS.slice(0, count).filter((each) => each === host || !world.running.map(hostOf).includes(each)),
      );
      world.kill(refused);
    });
  }
  await world.clock.advance(15_000);
  await world.clock.settle(old.shutdown());
  expect(await msUntil(() => world.running.length === 0)).toBeLessThan(1_000);
  await start(OTHERS[count], withSecret("b"));
  expect(await msUntil(() => running().length === 1)).toBeLessThan(2_000);
});
