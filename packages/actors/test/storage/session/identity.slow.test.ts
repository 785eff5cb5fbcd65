import { rendezvous } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Database, storeAt } from "../../support/databases.js";
import { readAll } from "../../support/misbehaving-world.js";
import { keysUpTo, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const KEYS = keysUpTo(40);

const addAll = ({ boxes }: StoredNode, by: number) =>
  Promise.all(
    KEYS.map((key) =>
      boxes
        .get(key)
        .add(by)
        .catch(({ code }) => code),
    ),
  );
const distinct = async (world: StoredWorld, node: StoredNode, by: number) => [
  ...new Set(await world.clock.settle(addAll(node, by), 60_000)),
];
const logged = (world: StoredWorld, text: string) => world.logged.filter(({ message }) => `${message}`.includes(text));

describe.each([
  ["that can read records", false],
  ["with only the required methods", true],
])("a store %s", (_, isMinimal) => {
  /** An address whose database the test can exchange. */
  function address(name = "main", database = new Database()) {
    const place = { database, connect: () => ({ store: storeAt(name, () => place.database, isMinimal) }) };
    return place;
  }

  it("whose records have vanished confirms nothing, is named, and works again when they are back", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const main = address();
    const node = await world.add(main.connect());
    await distinct(world, node, 100);
    await world.clock.advance(10_000);
    const before = main.database;
    main.database = new Database();
    expect(await distinct(world, node, 1)).toEqual(["STORE_UNAVAILABLE"]);
    expect(await world.outcome(node.boxes.has("k1"))).toBe("STORE_UNAVAILABLE");
    expect(await world.outcome(readAll(node.boxes.keys()))).toBe("STORE_UNAVAILABLE");
    expect(storeOf(node).mismatch).toMatch(/^main: its records have vanished/);
    expect(logged(world, "refuses its store")).toHaveLength(1);
    expect([...main.database.rows.values()].filter(({ state }) => state !== null)).toEqual([]);
    main.database = before;
    await world.clock.advance(2_000);
    expect([await distinct(world, node, 1), storeOf(node).mismatch]).toEqual([[101], undefined]);
  });

  it("that is replaced between two renewals loads nothing from the other database", async () => {
    await using world = new StoredWorld();
    const [main, staging] = [address(), address()];
    const other = await world.add(staging.connect());
    await distinct(world, other, 5);
    await world.clock.settle(other.system.shutdown());
    const node = await world.add(main.connect());
    await world.outcome(node.boxes.get("k1").add(100));
    // The shard stays held, so only the record is loaded again.
    await world.run(node.boxes.get("k1"), (_, context) => void context.stop());
    await world.clock.advance(20);
    main.database = staging.database;
    expect(await world.outcome(node.boxes.get("k1").add())).toBe("STORE_UNAVAILABLE");
    expect(storeOf(node).mismatch).toMatch(/another database than before/);
  });

  it.each([
    ["another database", () => new Database(), /its identity is/],
    ["a copy of the database", (database: Database) => database.copy(), /one is a copy/],
  ])("is refused on a node that joins with %s, also after the others have left", async (_, make, why) => {
    await using world = new StoredWorld({ placement: rendezvous() });
    const main = address();
    const first = await world.add(main.connect());
    await distinct(world, first, 100);
    const wrong = address("wrong", make(main.database));
    await distinct(world, first, 1);
    const second = await world.add(wrong.connect());
    await world.clock.advance(3_000);
    expect(await distinct(world, second, 1)).toEqual([102]);
    expect(storeOf(second).mismatch).toMatch(why);
    expect(logged(world, "another database")).toMatchObject([{ store: "wrong", type: "box" }]);
    await world.clock.settle(first.system.shutdown());
    await world.clock.advance(10_000);
    expect(await distinct(world, second, 1)).toEqual(["STORE_UNAVAILABLE"]);
    await world.add(main.connect());
    await world.clock.advance(10_000);
    expect(await distinct(world, second, 1)).toEqual([103]);
  });

  it("is the only one that confirms writes if three nodes begin together, and one has a new database", async () => {
    await using world = new StoredWorld({ placement: rendezvous() });
    const [main, wrong] = [address(), address("wrong")];
    const before = await world.add(main.connect());
    await distinct(world, before, 100);
    await world.clock.settle(before.system.shutdown());
    const [first, ...others] = [await world.start(), await world.start(), await world.start()];
    await world.join(others, first);
    const node = { system: first, boxes: world.host(first, wrong.connect()) };
    for (const system of others) world.host(system, main.connect());
    await world.clock.advance(100);
    expect(await distinct(world, node, 0)).not.toContain(0);
    await world.clock.advance(3_000);
    expect([await distinct(world, node, 1), wrong.database.in("simulated/box")]).toEqual([[101], []]);
  });

  it("is taken up by a refused node when its address leads to the right database", async () => {
    await using world = new StoredWorld();
    const [main, wrong] = [address(), address("wrong")];
    await distinct(world, await world.add(main.connect()), 100);
    const second = await world.add(wrong.connect());
    wrong.database = main.database;
    await world.clock.advance(20_000);
    expect([await distinct(world, second, 1), storeOf(second).loads]).toEqual([[101], KEYS.length]);
  });

  it("that has gone back in time is reported as that, and no actor keeps what it has lost", async () => {
    await using world = new StoredWorld();
    const main = address();
    const node = await world.add(main.connect());
    await distinct(world, node, 1);
    const replica = main.database.copy();
    await world.clock.advance(1_500);
    await distinct(world, node, 1);
    main.database = replica;
    await world.clock.advance(2_000);
    expect([await distinct(world, node, 0), storeOf(node).rollbacks]).toEqual([[1], 1]);
    expect(world.logged.map(({ message }) => message)).toEqual([expect.stringContaining("gone back in time")]);
  });

  if (!isMinimal)
    it.each([0, 1])("that loses one write, followed by %i more, is reported", async (more) => {
      await using world = new StoredWorld();
      const main = address();
      const node = await world.add(main.connect());
      await distinct(world, node, 1);
      await world.clock.advance(2_000);
      const lost = { collection: "simulated/box", key: "k1" };
      const before = structuredClone(main.database.in(lost.collection).find(({ key }) => key === lost.key));
      await world.outcome(node.boxes.get("k1").add(1));
      Object.assign(main.database.in(lost.collection).find(({ key }) => key === lost.key) as object, before);
      await world.clock.advance(100);
      if (more > 0) await world.outcome(node.boxes.get("k2").add(1));
      await world.clock.advance(1_500);
      expect([await world.outcome(node.boxes.get("k1").add(0)), storeOf(node).rollbacks]).toEqual([1, 1]);
    });

  if (!isMinimal)
    it("whose larger reads keep failing is asked for a bounded number of the last writes", async () => {
      await using world = new StoredWorld();
      const { store } = address().connect();
      let most = 0;
      const read: typeof store.read = async (ids) => {
        most = Math.max(most, ids.length);
        if (ids.length > 4) throw new Error("statement timeout");
        return (await store.read?.(ids)) ?? [];
      };
      const { boxes } = await world.add({ store: { ...store, read } });
      for (const key of keysUpTo(800)) await world.outcome(boxes.get(key).add()).then(() => world.clock.advance(100));
      expect(most).toBeGreaterThan(400);
      expect(most).toBeLessThan(600);
    });

  it("whose identity SQL has overwritten works after a restart, with a warning", async () => {
    await using world = new StoredWorld();
    const main = address();
    const first = await world.add(main.connect());
    await distinct(world, first, 1);
    await world.clock.settle(first.system.shutdown());
    for (const row of main.database.in("simulated/~identity")) row.state = "{}";
    expect(await distinct(world, await world.add(main.connect()), 1)).toEqual([2]);
    expect(logged(world, "is damaged")).toHaveLength(1);
  });

  it("that was restored while the node ran no actor is reported with the next call", async () => {
    await using world = new StoredWorld({ idleMs: 1_000 });
    const main = address();
    const first = await world.add(main.connect());
    await distinct(world, first, 1);
    await world.clock.settle(first.system.shutdown());
    const backup = main.database.copy();
    const node = await world.add(main.connect());
    await distinct(world, node, 1);
    await world.clock.advance(10_000);
    // As with versions that follow a clock.
    main.database = Object.assign(backup, { version: 1e9 });
    expect([await distinct(world, node, 0), storeOf(node).rollbacks]).toEqual([[1], 1]);
  });

  it("of twelve nodes that start together is accepted by all", async () => {
    await using world = new StoredWorld({ placement: rendezvous() });
    const main = address();
    const [first, ...others] = await Promise.all(keysUpTo(12).map(() => world.start()));
    const nodes = [first, ...others].flatMap((system) =>
      system ? { system, boxes: world.host(system, main.connect()) } : [],
    );
    await world.join(others, first as NonNullable<typeof first>);
    await world.clock.advance(5_000);
    expect([await distinct(world, nodes[5] as StoredNode, 1), world.logged]).toEqual([[1], []]);
    expect(new Set(nodes.map((node) => storeOf(node).identity)).size).toBe(1);
  });
});

it("a write that was lost since the last renewal is put down to the store, and not to another instance", async () => {
  await using world = new StoredWorld();
  let database = new Database();
  const node = await world.add({ store: storeAt("main", () => database) });
  const box = node.boxes.get("a");
  await world.outcome(box.add());
  const replica = database.copy();
  await world.outcome(box.add());
  database = replica;
  const error = await world.clock.settle(box.add().catch((thrown: unknown) => thrown));
  expect(`${error}`).toContain("main has gone back in time");
  expect(world.logged).toMatchObject([{ message: expect.stringContaining("gone back in time"), key: "a" }]);
});

it("a host without a store is warned if another host has one", async () => {
  await using world = new StoredWorld();
  await world.add();
  await world.add({ store: false });
  expect(world.logged).toMatchObject([{ message: expect.stringContaining("this node has none"), type: "box" }]);
});
