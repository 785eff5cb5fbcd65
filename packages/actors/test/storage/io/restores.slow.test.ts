import { actorsOf, NodeStorage } from "@rollcall/cluster/internal";
import { defineBackend } from "@rollcall/core/backend";
import { rendezvous } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedLeases, SimulatedRegistry } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Database, storeAt } from "../../support/databases.js";
import { Box, keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const KEYS = keysUpTo(12);
const isReady = ({ system }: StoredNode) => NodeStorage.probe(actorsOf(system)) === undefined;

/** Nodes with an entity type and a job, at an address whose database the test can exchange. */
class Environment extends StoredWorld {
  database = new Database();
  readonly jobRuns: StoredNode["system"][] = [];
  readonly #hasBackend: boolean;

  constructor(hasBackend: boolean, seed = 1) {
    super({ placement: rendezvous(), idleMs: 5_000 }, { seed });
    this.#hasBackend = hasBackend;
  }

  async node(
    database = () => this.database,
    { leases, registry }: Pick<StoredWorld, "leases" | "registry"> = this,
  ): Promise<StoredNode> {
    const store = storeAt("main", database);
    const [first] = this.running;
    const host = `10.0.0.${this.systems.length + 1}`;
    const open = () => ({ discovery: registry.discovery(), lease: leases.lease(this.clock, host), store });
    const system = await this.start({
      configure: (settings) => {
        if (this.#hasBackend) settings.backend = defineBackend({ name: "main", open });
      },
    });
    const boxes = this.host(system, { store });
    schedule(system, "report", "* * * * *", () => void this.jobRuns.push(system), { store });
    if (first !== undefined) await this.join([system], first);
    await this.clock.advance(3_000);
    return { system, boxes };
  }

  async nodes(count: number): Promise<[StoredNode, ...StoredNode[]]> {
    const nodes: [StoredNode, ...StoredNode[]] = [await this.node()];
    while (nodes.length < count) nodes.push(await this.node());
    return nodes;
  }

  /** The distinct results of calls to all keys. */
  async addAll({ boxes }: StoredNode, by: number): Promise<unknown[]> {
    const calls = KEYS.map((key) =>
      boxes
        .get(key)
        .add(by)
        .catch(({ code }) => code),
    );
    return [...new Set(await this.clock.settle(Promise.all(calls), 60_000))];
  }
}

async function dumpOfProduction(): Promise<Database> {
  await using production = new Environment(false, 2);
  // The versions of the adapters follow a clock, so those of two databases do not meet.
  production.database.version = 1e9;
  await production.addAll(await production.node(), 100);
  return production.database.copy();
}

describe.each([
  ["with a backend", true],
  ["without a backend", false],
])("%s", (_, hasBackend) => {
  describe.each([
    ["a restore of another database", dumpOfProduction, 100],
    ["a restore of an older dump", async (older: Database) => older, 1],
    ["the loss of all records", async () => Object.assign(new Database(), { version: 1e9 }), 0],
  ])("%s", (_, restore, restored) => {
    it.each([
      [1, "before"],
      [1, "after"],
      [2, "before"],
      [2, "after"],
      [4, "before"],
      [4, "after"],
    ])("is cured if each of %i nodes stops %s its successor starts, and keeps its data", async (size, order) => {
      await using world = new Environment(hasBackend);
      const old = await world.nodes(size);
      await world.addAll(old[0], 1);
      const older = world.database.copy();
      await world.clock.advance(1_500);
      await world.addAll(old[0], 6);
      await world.run(old[0].boxes.get("k0"), (storage) => storage.setAlarm("lost", world.now + 2_000));
      world.database = await restore(older);
      expect(await world.addAll(old[0], 1_000)).toEqual(["NOT_CONFIRMED"]);
      await world.clock.advance(1_000);
      expect(JSON.stringify(world.logged)).toMatch(/refuses its store|gone back in time/);
      for (const [at, { system }] of old.entries()) {
        if (order === "before") await world.clock.settle(system.shutdown());
        const next = await world.node();
        expect([isReady(next), await world.addAll(next, 1)]).toEqual([true, [restored + at + 1]]);
        await world.clock.settle(system.shutdown());
      }
      await world.clock.advance(60_000);
      expect(world.fired).toEqual([]);
      expect(world.running).toContain(world.jobRuns.at(-1));
    });
  });

  it.each([true, false])(
    "idle nodes notice a restore when a new node starts (they have had calls: %s)",
    async (wereUsed) => {
      await using world = new Environment(hasBackend);
      const old = await world.nodes(3);
      if (wereUsed) await world.addAll(old[0], 1);
      await world.clock.advance(15_000);
      world.database = await dumpOfProduction();
      const next = await world.node();
      expect([isReady(next), await world.addAll(next, 1)]).toEqual([true, [101]]);
    },
  );

  it.each([0, 3_000])("no hook or job of a node that leaves %i ms after a restore changes its data", async (ms) => {
    await using world = new Environment(hasBackend);
    const old = await world.nodes(2);
    await world.addAll(old[0], 1);
    await world.clock.advance(60_000);
    await world.addAll(old[0], 1);
    world.onPassivate = (storage) => storage.set("count", -1);
    const states = () =>
      [...world.database.rows.values()].filter(({ state }) => state !== null).map(({ state }) => state);
    world.database = await dumpOfProduction();
    const restored = states();
    await world.clock.advance(ms);
    for (const { system } of old) await world.clock.settle(system.shutdown());
    expect(states()).toEqual(restored);
  });

  it.each([
    ["no restore", undefined, "handed over", 3],
    ["a restore of another database", dumpOfProduction, undefined, 101],
    ["an older dump that the node has noticed", async (older: Database) => older, undefined, 2],
  ])("after %s, onActivate gets only a state that goes with the record", async (_, restore, state, count) => {
    await using world = new Environment(hasBackend);
    world.onPassivate = () => "handed over";
    const first = await world.node();
    await world.addAll(first, 1);
    const older = world.database.copy();
    await world.addAll(first, 1);
    await world.clock.advance(15_000);
    world.database = (await restore?.(older)) ?? world.database;
    if (world.database === older) await world.outcome(first.boxes.get("another key").add());
    const activate = vi.spyOn(Box.prototype, "onActivate");
    onTestFinished(() => activate.mockRestore());
    const next = await world.node();
    await world.clock.settle(first.system.shutdown());
    expect(await world.addAll(next, 1)).toEqual([count]);
    expect(new Set(activate.mock.calls.flat())).toEqual(new Set([state]));
  });

  it("nodes are not ready while their records are missing, and ready again without a call", async () => {
    await using world = new Environment(hasBackend);
    const nodes = await world.nodes(2);
    await world.addAll(nodes[0], 1);
    const { database } = world;
    world.database = new Database();
    await world.clock.advance(20_000);
    const written = [...world.database.rows.values()].filter(({ state }) => state !== null);
    expect([nodes.map(isReady), written]).toEqual([[false, false], []]);
    world.database = database;
    await world.clock.advance(3_000);
    expect([nodes.map(isReady), await world.addAll(nodes[0], 1)]).toEqual([[true, true], [2]]);
  });

  it("most nodes cannot move the cluster to another database while one still has the right one", async () => {
    await using world = new Environment(hasBackend);
    const { database } = world;
    const healthy = await world.node(() => database);
    await world.nodes(2);
    await world.addAll(healthy, 1);
    world.database = await dumpOfProduction();
    const wrong = await world.node();
    await world.clock.advance(20_000);
    expect([isReady(healthy), isReady(wrong), await world.addAll(wrong, 1)]).toEqual([true, false, [2]]);
  });
});

it("a node with a backend takes over from one that leaves before it notices the restore", async () => {
  await using world = new Environment(true);
  const { database } = world;
  const old = await world.node(() => database);
  await world.addAll(old, 1);
  world.database = await dumpOfProduction();
  const next = await world.node();
  await world.clock.settle(old.system.shutdown());
  await world.clock.advance(1_000);
  expect([isReady(next), await world.addAll(next, 1)]).toEqual([true, [101]]);
});

it("a node with a wrong address does not take over during a restore, or after it", async () => {
  await using world = new Environment(false);
  const old = await world.node();
  await world.addAll(old, 1);
  world.database = new Database();
  const elsewhere = new Database();
  const wrong = await world.node(() => elsewhere);
  world.database = await dumpOfProduction();
  await world.node();
  await world.clock.settle(old.system.shutdown());
  expect([isReady(wrong), await world.addAll(wrong, 1), elsewhere.in("simulated/box")]).toEqual([false, [101], []]);
});

it("a node on a copy that has joined during an outage of the original has no keys afterwards", async () => {
  await using world = new Environment(true);
  let isDown = false;
  const reach = () => (isDown ? expect.unreachable("The database is down") : world.database);
  const production = [await world.node(reach), await world.node(reach)] as const;
  await world.addAll(production[0], 1);
  const copy = world.database.copy();
  const backend = { leases: new SimulatedLeases(world), registry: new SimulatedRegistry(world) };
  for (const [key, value] of world.leases.store.values) backend.leases.store.values.set(key, value);
  isDown = true;
  world.leases.cutOff(production.map(({ system }) => system.cluster.self.host));
  const staging = await world.node(() => copy, backend);
  await world.clock.advance(10_000);
  isDown = false;
  world.leases.cutOff([]);
  await world.clock.advance(30_000);
  const before = structuredClone(copy.in("simulated/box"));
  expect(storeOf(staging).mismatch).toContain("one is a copy");
  expect([await world.addAll(production[0], 1), copy.in("simulated/box")]).toEqual([[2], before]);
});
