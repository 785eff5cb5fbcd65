import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities, type Placement, workers } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { cutOff, formed, unplug } from "../../../../cluster/test/sides/support.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";

/** The second fault follows the first by so long: before the first node is down, and too late to be down with it. */
const APART_MS = 6_000;

type Seven = [ClusterSystem, ClusterSystem, ClusterSystem, ClusterSystem, ClusterSystem, ClusterSystem, ClusterSystem];

/** Seven nodes with a backend. The tests say where the shards belong. */
async function lostMachines() {
  const world = new Simulation({ backend: true });
  const [caller, successor, lost, silent, ...others] = (await formed(world, 7)) as Seven;
  const { clock } = world;
  const starts: { what: string; system: ClusterSystem; fence: number | undefined; beside: number }[] = [];
  const running = new Set<{ what: string; system: ClusterSystem }>();

  const actorOn = (system: ClusterSystem, type: string) =>
    class Counter extends DistributedActor.with("add") {
      readonly #instance = { what: type, system };
      /** Counts in a field, which only a handover keeps. */
      #count = 0;
      onActivate(count = 0) {
        const beside = [...running].filter((other) => other.what === type && world.isRunning(other.system)).length;
        starts.push({ ...this.#instance, fence: this.context.fence, beside });
        running.add(this.#instance);
        this.#count = count;
      }
      onPassivate() {
        return this.#count;
      }
      override onStop() {
        running.delete(this.#instance);
      }
      add() {
        return ++this.#count;
      }
      async run(signal: AbortSignal) {
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
      }
    };

  /** @param rank receives the hosts that a node knows, and returns the nodes in the order in which they get all shards */
  const placementOf = (rank: (has: (system: ClusterSystem) => boolean) => ClusterSystem[]): Placement => ({
    name: "ranked",
    choose(_, nodes) {
      const find = ({ cluster }: ClusterSystem) => nodes.find(({ node }) => node.id === cluster.self.id);
      return (rank((system) => find(system) !== undefined)
        .map(find)
        .find(Boolean) ?? nodes[0]) as (typeof nodes)[0];
    },
  });
  const host = (system: ClusterSystem, placement: Placement, spec: { idleMs?: number } = {}) =>
    entities(system).host("counter", {
      actor: actorOn(system, "entity"),
      store: true,
      handsOverCache: true,
      placement,
      ...spec,
    });
  /** Lets nodes host one after the other, so that only the first one claims the shards. */
  const inTurn = async <Result>(systems: ClusterSystem[], act: (system: ClusterSystem) => Result) => {
    const results: Result[] = [];
    for (const system of systems) {
      results.push(act(system));
      await clock.advance(2_000);
    }
    return results;
  };
  const isUp = ({ cluster }: ClusterSystem) => successor.cluster.membership.get(cluster.self.id)?.status === "up";
  const untilDown = (system: ClusterSystem) => clock.until(() => !isUp(system), 60_000, "that the node is down");
  const startsOn = (system: ClusterSystem) => starts.filter((start) => start.system === system).map(({ what }) => what);
  const dispose = async () => {
    await clock.advance(20_000);
    await world[Symbol.asyncDispose]();
  };
  const nodes = { caller, successor, lost, silent, others };
  const tools = { actorOn, host, inTurn, isUp, placementOf, startsOn, untilDown };
  return { world, clock, starts, ...nodes, ...tools, [Symbol.asyncDispose]: dispose };
}

describe("if a second machine is lost before the first one is down", () => {
  it("stored entities, singletons and workers of the first start without waiting for the second", async () => {
    await using scene = await lostMachines();
    const { actorOn, clock, successor, lost, silent, starts, world } = scene;
    const order = [lost, successor, silent];
    const placement = scene.placementOf(() => order);
    const [, counters] = await scene.inTurn(order, (system) => {
      if (system !== silent)
        workers(system).host("worker", {
          actor: actorOn(system, "worker"),
          count: 1,
          store: true,
          handsOverCache: true,
        });
      for (const name of ["singleton", "unstored"]) {
        system.singleton.host(name, {
          actor: actorOn(system, name),
          store: name === "singleton",
          handsOverCache: true,
          allocation: {
            name: "ranked",
            choose: ({ candidates }) =>
              order.map(({ cluster }) => cluster.self).find(({ id }) => candidates.some(({ node }) => node.id === id)),
          },
        });
      }
      return scene.host(system, placement);
    });
    await clock.settle(counters!.get("a").add());
    const fences = new Map(starts.splice(0).map(({ fence, what }) => [what, fence as number]));

    unplug(world, lost);
    await clock.advance(APART_MS);
    unplug(world, silent);
    await scene.untilDown(lost);
    await clock.settle(counters!.get("a").add());
    await clock.until(() => starts.length >= 3, 60_000, "that the instances start");

    expect(scene.isUp(silent)).toBe(true);
    expect(scene.startsOn(successor).sort()).toEqual(["entity", "singleton", "worker"]);
    for (const { fence, what } of starts) expect(fence).toBeGreaterThan(fences.get(what) as number);
    await scene.untilDown(silent);
    await clock.until(() => starts.length > 3, 60_000, "that the singleton without a store starts");
    expect(scene.startsOn(successor).slice(3)).toEqual(["unstored"]);
  });

  it("a shard also gets past a next owner that is lost, while a third machine is silent", async () => {
    await using scene = await lostMachines();
    const { clock, successor, lost, others, silent, world } = scene;
    const [next] = others;
    const order = [lost, next, successor];
    const placement = scene.placementOf(() => order);
    const [, , counters] = await scene.inTurn(order, (system) => scene.host(system, placement));
    await clock.settle(counters!.get("a").add());
    for (const system of [lost, next]) {
      unplug(world, system);
      await clock.advance(APART_MS);
    }
    unplug(world, silent);
    await scene.untilDown(next);
    await clock.settle(counters!.get("a").add());
    expect(scene.isUp(silent)).toBe(true);
  });

  it("a shard goes on running when the silent member returns, and can then move to it with its state", async () => {
    await using scene = await lostMachines();
    const { clock, successor, lost, silent, starts, world } = scene;
    const placement = scene.placementOf(() => [lost, successor, silent]);
    const [, onSuccessor, counters] = await scene.inTurn([lost, successor, silent], (system) =>
      scene.host(system, placement),
    );
    await clock.settle(counters!.get("a").add());
    unplug(world, lost);
    await clock.advance(APART_MS);
    const heal = cutOff(world, [silent]);
    await scene.untilDown(lost);
    expect(await clock.settle(onSuccessor!.get("a").add())).toBe(1);
    heal();
    await clock.advance(5_000);
    await clock.settle(successor.shutdown());
    expect(await clock.settle(counters!.get("a").add())).toBe(2);
    expect(starts.slice(-2)).toMatchObject([
      { system: successor, beside: 0 },
      { system: silent, beside: 0 },
    ]);
    expect(starts.at(-1)?.fence).toBeGreaterThan(starts.at(-2)?.fence as number);
  });
});

describe("a shard that was on its way from a silent member to a lost node waits for that member", () => {
  it.each([
    ["holds the lock", { idleMs: 600_000, ranOnLost: false, runsOnSilent: true }],
    [
      "has given the lock back, and keeps the state of an idle entity",
      { idleMs: 1_000, ranOnLost: false, runsOnSilent: true },
    ],
    [
      "has never needed the lock, which names an earlier term of the lost node",
      { idleMs: 1_000, ranOnLost: true, runsOnSilent: false },
    ],
  ])("if the member %s", async (_, { idleMs, ranOnLost, runsOnSilent }) => {
    await using scene = await lostMachines();
    const { clock, successor, lost, silent, starts, world } = scene;
    // The shards move to the silent member when it hosts them, and back when the heir does.
    const placement = scene.placementOf((has) => (has(successor) ? [lost, successor] : [silent, lost]));
    const onLost = scene.host(lost, placement, { idleMs });
    await clock.advance(3_000);
    if (ranOnLost) await clock.settle(onLost.get("a").add());
    await clock.advance(10_000);
    const onSilent = scene.host(silent, placement, { idleMs });
    await clock.advance(10_000);
    if (runsOnSilent) await clock.settle(onSilent.get("a").add());
    await clock.advance(70_000);
    // The heir sees the lost node in a later term.
    lost.singleton.host("other", { actor: scene.actorOn(lost, "other"), store: true, handsOverCache: true });
    successor.singleton.host("other", {
      actor: scene.actorOn(successor, "other"),
      store: true,
      handsOverCache: true,
    });
    await clock.advance(1_000);

    const heal = cutOff(world, [silent]);
    const counters = scene.host(successor, placement, { idleMs });
    await clock.advance(1_000);
    world.kill(lost);
    await scene.untilDown(lost);
    await clock.advance(2_000);
    const result = counters.get("a").add();
    await clock.advance(2_000);
    expect(scene.startsOn(successor)).not.toContain("entity");
    heal();
    expect(await clock.settle(result)).toBe(2);
    expect(starts.filter(({ beside }) => beside > 0)).toEqual([]);
  });
});
