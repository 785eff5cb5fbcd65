import { expect } from "vitest";
import { numbersTo } from "../../harness/registries/numbers.ts";
import { BackendWorld, type NodeOptions, type WorldNode } from "./backend-world.ts";
import { type Packages, TODAY } from "./released-packages.ts";

/** Set `ROLLCALL_SEEDS` for a longer series. */
export const SEEDS = numbersTo(Number(process.env.ROLLCALL_SEEDS) || 1);
/** Longer than a decision by leases and the minute for which its winner keeps the lease, in virtual milliseconds. */
const SETTLED_MS = 150_000;

export const hostsOf = (nodes: readonly WorldNode[]) => nodes.map(({ host }) => host);
export const isUp = ({ system }: WorldNode) => system.cluster.situation.code === "UP";
const arbiterOf = ({ system }: WorldNode) => system.cluster.explain().downing.record?.arbiter;

/**
 * @param layout the nodes, oldest first, such as `old | new new`. The first runs the singleton
 * @returns the world, and the nodes before the bar
 */
export async function formCluster(release: Packages, seed: number, layout: string) {
  const world = new BackendWorld(seed);
  const words = layout.split(" ");
  for (const word of words) if (word !== "|") await world.join(word === "old" ? release : TODAY);
  await world.simulated.clock.advance(20_000 + 5_000 * world.simulated.random());
  await expectOneCluster(world);
  return { world, clock: world.simulated.clock, side: world.running.slice(0, words.indexOf("|")) };
}

/** Checks that exactly these nodes are the cluster, that the record decides if it can, and that no two instances have ever run. */
export async function expectOneCluster(world: BackendWorld, nodes = world.running): Promise<void> {
  expect(world.instances.overlaps()).toEqual([]);
  expect(hostsOf(world.running.filter(isUp))).toEqual(hostsOf(nodes));
  const hasRecord = nodes.every(({ settings }) => settings === "backend");
  const members = nodes.map(({ system }) => `${system.cluster.self.id} up`).sort();
  for (const each of nodes) {
    expect([...each.system.cluster.membership].map(({ node, status }) => `${node.id} ${status}`).sort()).toEqual(
      members,
    );
    await world.simulated.clock.settle(each.touch());
    if (!hasRecord) continue;
    expect(arbiterOf(each)).toBe("record");
    const { differentSettings = [] } = each.system.cluster.explain();
    expect(differentSettings).toEqual([]);
  }
  expect(world.instances.active).toHaveLength(1);
  // Nodes warn when they replace a record that they cannot read.
  expect([...world.logged].filter((message) => /invalid|(cluster|access) record/.test(message))).toEqual([]);
}

/** Cuts a side off, restarts the nodes that go down behind the partition, and heals it. @returns the nodes that stayed up */
export async function partition(world: BackendWorld, side: readonly WorldNode[]): Promise<WorldNode[]> {
  const { clock, network } = world.simulated;
  const nodes = world.running;
  const heal = network.partition(hostsOf(side), hostsOf(nodes.filter((node) => !side.includes(node))));
  for (const { host, packages, system } of nodes) void system.terminated.then(() => world.start(packages, { host }));
  await clock.advance(SETTLED_MS);
  const winners = nodes.filter(isUp);
  await expectOneCluster(world, winners);
  heal();
  await clock.advance(60_000);
  expect(world.running).toHaveLength(nodes.length);
  await expectOneCluster(world);
  return winners;
}

/** What the nodes run after one rolling restart. */
interface Round extends NodeOptions {
  readonly packages: Packages;
}

/** Replaces each node in each round, while all call the singleton. No call may fail, and no two instances may run. */
export async function roll(
  world: BackendWorld,
  rounds: readonly Round[],
  place: "beside" | "in place of",
): Promise<void> {
  const { clock } = world.simulated;
  const calls: Promise<unknown>[] = [];
  let leaving: WorldNode | undefined;
  const call = () => {
    for (const node of world.running) if (node !== leaving && isUp(node)) calls.push(node.touch().catch(String));
    timer = clock.schedule(50, call);
  };
  let timer = clock.schedule(0, call);
  for (const { packages, ...options } of rounds) {
    for (leaving of world.running) {
      if (place === "beside") await world.join(packages, options);
      await clock.settle(Promise.all(calls));
      await clock.settle(leaving.system.shutdown());
      if (place === "in place of") await world.join(packages, { ...options, host: leaving.host });
      await clock.advance(5_000);
      await expectOneCluster(world);
    }
  }
  timer.cancel();
  expect(new Set(await clock.settle(Promise.all(calls)))).toEqual(new Set([undefined]));
}
