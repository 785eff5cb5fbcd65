import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { FOURTH_RELEASE } from "./releases.ts";
import { BackendWorld, type WorldNode } from "./support/backend-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const release = await findRelease(FOURTH_RELEASE);

/** Set `ROLLCALL_SEEDS` for a longer series. */
const SEEDS = numbersTo(Number(process.env.ROLLCALL_SEEDS) || 1);
/** Longer than a decision by leases and the minute for which its winner keeps the lease, in virtual milliseconds. */
const SETTLED_MS = 150_000;
/** Moments before, during and after a change of the arbiter, in virtual milliseconds. */
const MOMENTS = [0, 5, 20, 100, 500, 2_000];

const hostsOf = (nodes: readonly WorldNode[]) => nodes.map(({ host }) => host);
const isUp = ({ system }: WorldNode) => system.cluster.situation.code === "UP";
const arbiterOf = ({ system }: WorldNode) => system.cluster.explain().downing.record?.arbiter;

/**
 * @param layout the nodes, oldest first, such as `old | new new`. The first runs the singleton
 * @returns the world, and the nodes before the bar
 */
async function form(seed: number, layout: string) {
  const world = new BackendWorld(seed);
  const words = layout.split(" ");
  for (const word of words) if (word !== "|") await world.join(word === "old" ? release : TODAY);
  await world.simulated.clock.advance(20_000 + 5_000 * world.simulated.random());
  await expectOneCluster(world);
  return { world, clock: world.simulated.clock, side: world.running.slice(0, words.indexOf("|")) };
}

/** Checks that exactly these nodes are the cluster, with the right arbiter, and that no two instances have ever run. */
async function expectOneCluster(world: BackendWorld, nodes = world.running): Promise<void> {
  expect(world.instances.overlaps()).toEqual([]);
  expect(hostsOf(world.running.filter(isUp))).toEqual(hostsOf(nodes));
  const members = nodes.map(({ system }) => `${system.cluster.self.id} up`).sort();
  const arbiter = nodes.some(({ packages }) => packages === release) ? "leases" : "record";
  for (const each of nodes) {
    expect([...each.system.cluster.membership].map(({ node, status }) => `${node.id} ${status}`).sort()).toEqual(
      members,
    );
    if (each.packages === TODAY) expect(arbiterOf(each)).toBe(arbiter);
    await world.simulated.clock.settle(each.touch());
    const old = nodes.flatMap(({ packages, system }) => (packages === release ? system.cluster.self.address : []));
    if (each.packages === TODAY)
      expect(each.system.cluster.explain().protection?.exempt.toSorted()).toEqual(old.sort());
  }
  expect(world.instances.active).toHaveLength(1);
  expect([...world.logged].filter((message) => /invalid|differ/.test(message))).toEqual([]);
}

/** Cuts a side off, restarts the nodes that go down behind the partition, and heals it. @returns the nodes that stayed up */
async function partition(world: BackendWorld, side: readonly WorldNode[]): Promise<WorldNode[]> {
  const { clock, network } = world.simulated;
  const nodes = world.running;
  const heal = network.partition(hostsOf(side), hostsOf(nodes.filter((node) => !side.includes(node))));
  for (const { host, packages, system } of nodes) void system.terminated.then(() => world.start(packages, host));
  await clock.advance(SETTLED_MS);
  const winners = nodes.filter(isUp);
  await expectOneCluster(world, winners);
  heal();
  await clock.advance(60_000);
  expect(world.running).toHaveLength(nodes.length);
  await expectOneCluster(world);
  return winners;
}

/** Checks that the larger side stays. While leases decide, the one of two equal sides that notices first can win. */
async function expectLargerSideToStay(world: BackendWorld, side: readonly WorldNode[]): Promise<void> {
  const others = world.running.filter((node) => !side.includes(node));
  const largest = [side, others].filter(({ length }) => 2 * length >= world.running.length);
  expect(largest.map(hostsOf)).toContainEqual(hostsOf(await partition(world, side)));
}

describe.for(SEEDS)(`nodes of release ${FOURTH_RELEASE} and of today with a backend, seed %i`, (seed) => {
  it.for([
    ["old", "beside"],
    ["old old", "in place of"],
    ["old old old", "beside"],
    ["old old old", "in place of"],
  ] as const)(
    "roll forward and back without a failed call, from [%s] with each node %s the oldest",
    async ([layout, place]) => {
      const { clock, world } = await form(seed, layout);
      const calls: Promise<unknown>[] = [];
      let leaving: WorldNode | undefined;
      const call = () => {
        for (const node of world.running) if (node !== leaving && isUp(node)) calls.push(node.touch().catch(String));
        timer = clock.schedule(50, call);
      };
      let timer = clock.schedule(0, call);
      for (const packages of [TODAY, release]) {
        for (leaving of world.running) {
          if (place === "beside") await world.join(packages);
          await clock.settle(Promise.all(calls));
          await clock.settle(leaving.system.shutdown());
          if (place === "in place of") await world.join(packages, leaving.host);
          await clock.advance(5_000);
          await expectOneCluster(world);
        }
      }
      timer.cancel();
      expect(new Set(await clock.settle(Promise.all(calls)))).toEqual(new Set([undefined]));
    },
  );

  it.for([
    "new | old old",
    "old old | new",
    "old | new new",
    "new new | old",
    "old | new",
    "new | old",
    "new | new old",
    "old | old new",
    "old new | new old",
    "new old | old new new",
    "old new | new old old",
  ])("keep one side and one instance in the partition [%s]", async (layout) => {
    const { side, world } = await form(seed, layout);
    await expectLargerSideToStay(world, side);
  });

  describe.for(["new | new new", "new new | new", "new | new"])(
    "keep one side and one instance in the partition [%s]",
    (layout) => {
      it.for(MOMENTS)("%i ms after the last old node has left", async (ms) => {
        const { clock, side, world } = await form(seed, `old ${layout}`);
        await clock.settle((side[0] as WorldNode).system.shutdown());
        await clock.advance(ms);
        await expectLargerSideToStay(world, side.slice(1));
      });

      it.for([5_000, 55_000, 61_000])("%i ms after the last old node has crashed", async (ms) => {
        const { clock, side, world } = await form(seed, `old ${layout}`);
        world.kill(side[0] as WorldNode);
        await clock.advance(ms);
        await expectLargerSideToStay(world, side.slice(1));
      });

      it.for(MOMENTS)("%i ms after an old node has started on the second side", async (ms) => {
        const { clock, side, world } = await form(seed, layout);
        await world.start(release);
        await clock.advance(ms);
        await partition(world, side);
      });
    },
  );

  it.for(["old | new new", "new | new new", "new | new", "new new | new"])(
    "form no second cluster if the first side of [%s] restarts as old nodes behind a partition",
    async (layout) => {
      const { clock, side, world } = await form(seed, layout);
      const others = world.running.slice(side.length);
      const heal = world.simulated.network.partition(hostsOf(side), hostsOf(others));
      for (const node of side) world.kill(node);
      for (const { host } of side) await world.start(release, host);
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world, others);
      heal();
      await clock.advance(60_000);
      await expectOneCluster(world);
    },
  );

  describe("after all new nodes have crashed, and old ones have started over their record", () => {
    async function rollBackByCrash() {
      const { clock, world } = await form(seed, "new new new");
      const [first, second, third] = hostsOf(world.running) as [string, string, string];
      for (const node of world.running) world.kill(node);
      const old = [await world.join(release, first), await world.join(release, second)];
      await clock.advance(20_000);
      await expectOneCluster(world);
      return { clock, world, old, freeHost: third };
    }

    it("let new nodes join, which build the record anew when the old ones have left", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      await world.join(TODAY, freeHost);
      await world.join(TODAY);
      for (const { system } of old) {
        await clock.advance(5_000);
        await expectOneCluster(world);
        await clock.settle(system.shutdown());
      }
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world);
    });

    it("keep the old majority if a new node is cut off after it has joined", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      await world.join(TODAY, freeHost);
      await clock.advance(5_000);
      await expectLargerSideToStay(world, old);
    });

    it("form no second cluster if a new node starts at a recorded address behind a partition", async () => {
      const { clock, freeHost, old, world } = await rollBackByCrash();
      const heal = world.simulated.network.partition([freeHost], hostsOf(old));
      await world.start(TODAY, freeHost);
      await clock.advance(SETTLED_MS);
      await expectOneCluster(world, old);
      heal();
      await clock.advance(60_000);
      await expectOneCluster(world);
    });

    it.for([0, 60_000])("form no second cluster if the only recorded node restarts, cut off for %i ms", async (ms) => {
      const { clock, world } = await form(seed, "new");
      const [only] = world.running as [WorldNode];
      world.kill(only);
      const old = [await world.join(release), await world.join(release)];
      const heal = world.simulated.network.partition([only.host], hostsOf(old));
      await world.start(TODAY, only.host);
      await clock.advance(ms);
      heal();
      await clock.advance(60_000);
      expect(world.running).toHaveLength(3);
      await expectOneCluster(world);
      await expectLargerSideToStay(world, old);
    });

    it.for(["leave", "crash"])(
      "form no second cluster if the only recorded node is cut off while holders of the lease %s",
      async (how) => {
        const { clock, world } = await form(seed, "new");
        const [only] = world.running as [WorldNode];
        world.kill(only);
        const old: WorldNode[] = [];
        while (old.length < 5) old.push(await world.join(release));
        world.simulated.network.partition([only.host], hostsOf(old));
        await world.start(TODAY, only.host);
        await clock.advance(20_000);
        // Each time, the next leader and the new node compete for the lease of the formation.
        while (old.length > 1) {
          const holder = old.shift() as WorldNode;
          if (how === "crash") world.kill(holder);
          else await clock.settle(holder.system.shutdown());
          await clock.advance(SETTLED_MS);
          await expectOneCluster(world, old);
        }
      },
    );
  });
});
