/** What tenure costs, in virtual time: nodes of today beside those of the last release. */
import { LAST_RELEASE } from "../../released/releases.ts";
import { type CounterNode, CounterWorld } from "../../released/support/counter-world.ts";
import { findRelease, type Packages, TODAY } from "../../released/support/released-packages.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";

const KEYS = Array.from({ length: 100 }, (_, number) => `key-${number}`);
const TYPES = 20;
type Strategy = ConstructorParameters<typeof CounterWorld>[1];
type Scenario = (world: CounterWorld, nodes: CounterNode[], packages: Packages) => Promise<number>;

const hostOf = (number: number) => `10.0.0.${number + 1}`;

/** Writes each key from the callers until that has succeeded, from now on. @returns the time that the last key took */
async function allWritten({ simulated: { clock } }: CounterWorld, callers: readonly CounterNode[]): Promise<number> {
  const startedAt = clock.now();
  const left = new Set(KEYS);
  let lastAt = startedAt;
  for (; left.size > 0 && clock.now() < startedAt + 60_000; await clock.advance(100)) {
    for (const key of left) {
      const written = () => {
        if (left.delete(key)) lastAt = clock.now();
      };
      // A call that fails is repeated.
      for (const caller of callers)
        caller
          .counter(key)
          .add(1)
          .then(written, () => {});
    }
  }
  return left.size > 0 ? Infinity : lastAt - startedAt;
}

/** The longest that the keys take to write while something happens. */
async function slowestDuring(world: CounterWorld, caller: CounterNode, act: () => unknown): Promise<number> {
  const { clock } = world.simulated;
  const until = clock.now() + 4_000;
  await act();
  let slowest = 0;
  while (clock.now() < until) slowest = Math.max(slowest, await allWritten(world, [caller]));
  return slowest;
}

async function requestsASecond({ simulated: { clock, store } }: CounterWorld, nodes: number): Promise<number> {
  const count = () => Object.values(store.requests).reduce((sum, each) => sum + each);
  const before = count();
  await clock.advance(60_000);
  return (count() - before) / 60 / nodes;
}

const atRest: Scenario = async (world, nodes) => {
  const { clock } = world.simulated;
  const remind = (type: number) => KEYS.map((key) => nodes[0]?.counter(key, type).remind(86_400_000));
  await clock.settle(Promise.all(Array.from({ length: TYPES }, (_, type) => remind(type)).flat()));
  await clock.advance(15_000);
  return await requestsASecond(world, nodes.length);
};

const withoutActors: Scenario = async (world, nodes, packages) => {
  await atRest(world, nodes, packages);
  await world.simulated.clock.advance(240_000);
  return await requestsASecond(world, nodes.length);
};

const join: Scenario = (world, nodes, packages) =>
  slowestDuring(world, nodes[0] as CounterNode, () => world.add(packages, hostOf(nodes.length)));

const leave: Scenario = (world, nodes) =>
  slowestDuring(world, nodes[0] as CounterNode, () => void nodes.at(-1)?.system.shutdown());

const kill: Scenario = (world, nodes) => {
  world.kill((nodes.at(-1) as CounterNode).system);
  return allWritten(world, nodes.slice(0, 1));
};

const killAll: Scenario = async (world, nodes, packages) => {
  for (const { system } of nodes) world.kill(system);
  const restarted: CounterNode[] = [];
  for (const { host } of nodes) restarted.push(await world.add(packages, host));
  return await allWritten(world, restarted.slice(0, 1));
};

/** Only the larger side has callers, so it has to get each key. */
const partition: Scenario = (world, nodes) => {
  const hosts = nodes.map(({ host }) => host);
  const larger = Math.floor(nodes.length / 2) + 1;
  world.simulated.network.partition(hosts.slice(0, larger), hosts.slice(larger));
  return allWritten(world, nodes.slice(0, 1));
};

const loseStore: Scenario = (world, nodes) => {
  world.simulated.store.cutOff([hostOf(nodes.length - 1)]);
  return allWritten(world, nodes.slice(0, 1));
};

export async function measureTenure(sizes: readonly number[], seeds: number): Promise<void> {
  const release = await findRelease(LAST_RELEASE);
  const worst = async (scenario: Scenario, packages: Packages, size: number, strategy: Strategy) => {
    const results: number[] = [];
    const isAtRest = scenario === atRest || scenario === withoutActors;
    for (let seed = 1; seed <= (isAtRest ? 1 : seeds); seed++) {
      await using world = new CounterWorld(seed, strategy);
      const nodes: CounterNode[] = [];
      while (nodes.length < size) nodes.push(await world.add(packages, hostOf(nodes.length), isAtRest ? TYPES : 1));
      await world.simulated.clock.advance(10_000 + 1_000 * world.simulated.random());
      await allWritten(world, nodes.slice(0, 1));
      results.push(await scenario(world, nodes, packages));
      world.simulated.network.heal();
      world.simulated.store.recover();
    }
    return Math.max(...results);
  };
  const rows: [string, Scenario, (earlier: number) => number, Strategy?][] = [
    [`requests a second of a node at rest, ${TYPES} types`, atRest, () => 2],
    ["the same, when all entities have stopped", withoutActors, () => 0],
    // The callers repeat their writes every 100 ms.
    ["slowest write during a join, ms", join, (earlier) => earlier + 100],
    ["slowest write during a leave, ms", leave, (earlier) => earlier + 100],
    ["all keys written after a kill, ms", kill, (earlier) => earlier + 1_000],
    ["the same, after a kill of all nodes, ms", killAll, (earlier) => earlier + 1_000],
    ["the same, in a partition, ms", partition, () => 15_000],
    ["the same, with leaseMajority, ms", partition, () => 15_000, "leaseMajority"],
    ["the same, after one node has lost the store, ms", loseStore, () => 30_000],
  ];
  for (const size of sizes) {
    const table = new Table(`${size} nodes, the worst of ${seeds} seeds`, [LAST_RELEASE, "today", "limit"]);
    const measured: [string, number, number][] = [];
    for (const [what, scenario, limitOf, strategy = "timeoutDowning"] of rows) {
      const [earlier, today] = [
        await worst(scenario, release, size, strategy),
        await worst(scenario, TODAY, size, strategy),
      ];
      table.row(what, [earlier, today, limitOf(earlier)]);
      measured.push([what, today, limitOf(earlier)]);
    }
    table.print();
    for (const [what, today, limit] of measured) verdicts.atMost(what, today, limit, "");
  }
}
