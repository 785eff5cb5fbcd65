import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { entities, workers } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { carts, exportOf, type Row, rollcallStore, row, sorted, TestStore } from "../support/stores.js";

const JOB = '{"format":1,"after":5}';
const ENTITY = '{"format":1,"after":5,"values":{}}';

const rename = (where: string, from: string, to: string, ...more: string[]) =>
  rollcallStore("rename", where, "--system", "shop", "--from", from, "--to", to, ...more);
const movedTo = (collection: string, rows: readonly Row[]) => sorted(rows.map((each) => ({ ...each, collection })));

describe("rollcall store rename --to-service", () => {
  const toService = (where: string, system: string, ...more: string[]) =>
    rollcallStore("rename", where, "--system", system, "--to-service", "checkout", ...more);
  const owner = (service: string, former?: string[]) =>
    row("shop/~identity service", JSON.stringify({ format: 1, service, former }));

  it("names the new owner of the records, and changes no other record", async () => {
    const store = await TestStore.with(...carts(2), owner("shop"));
    expect(await toService(store.path, "shop")).toMatchObject({ code: 0 });
    expect(await store.rows()).toEqual([...carts(2), owner("checkout", ["shop"])]);
  });

  it("refuses a system that the store does not have, and a second rename in the same command", async () => {
    const store = await TestStore.with(...carts(2), owner("shop"));
    expect(await toService(store.path, "shpo")).toMatchObject({ code: 1, err: expect.stringContaining("shop/cart") });
    expect(await toService(store.path, "shop", "--to-system", "store")).toMatchObject({ code: 2 });
  });
});

describe("rollcall store rename", () => {
  it("moves all records of a type and no others, and has nothing to do the second time", async () => {
    const others = [row("shop/cart2 1"), row("shop2/cart 1")];
    const store = await TestStore.with(...carts(2_001), ...others);
    expect(await rename(store.path, "cart", "basket")).toMatchObject({
      code: 0,
      err: expect.stringContaining("2,001"),
    });
    expect(await rename(store.path, "cart", "basket")).toMatchObject({
      code: 0,
      err: expect.stringContaining("Nothing"),
    });
    expect(await store.rows()).toEqual([...movedTo("shop/basket", carts(2_001)), ...others]);
  });

  it("works on a store with four methods, and leaves no empty records", async () => {
    const store = await TestStore.with(...carts(5));
    await rename(store.minimalModule(), "cart", "basket");
    expect(await store.rows()).toEqual(movedTo("shop/basket", carts(5)));
    expect(await store.store.collections()).toEqual(["shop/basket"]);
  });

  it.each([false, true])("loses nothing after the failure of any commit (applied: %s)", async (isApplied) => {
    for (let number = 1; ; number++) {
      const store = await TestStore.with(...carts(20));
      const { code } = await rename(store.failingModule(number, isApplied), "cart", "basket");
      if (code === 0) return expect(number).toBeGreaterThan(5);
      expect(await rename(store.path, "cart", "basket")).toMatchObject({ code: 0 });
      expect(await store.rows()).toEqual(movedTo("shop/basket", carts(20)));
    }
  });

  it("names a different record under the new name, and changes nothing, even with --merge", async () => {
    const rows = [row("shop/basket 2"), ...carts(3)];
    const store = await TestStore.with(...rows);
    const { code, err } = await rename(store.path, "cart", "basket", "--merge");
    expect([code, err, await store.rows()]).toEqual([1, expect.stringContaining('"2" in shop/basket'), rows]);
  });

  it("joins a type that has other keys only with --merge", async () => {
    const rows = [...carts(1), row("shop/order x")];
    const store = await TestStore.with(...rows);
    expect([(await rename(store.path, "cart", "order")).code, await store.rows()]).toEqual([1, rows]);
    await rename(store.path, "cart", "order", "--merge");
    expect(await store.rows()).toEqual(movedTo("shop/order", rows));
  });

  it("fails for a mistyped name, and names what the store has", async () => {
    const { code, err } = await rename((await TestStore.with(...carts(1))).path, "crat", "basket");
    expect([code, err]).toEqual([1, expect.stringContaining("no records of shop/crat. It has shop/cart.")]);
  });

  it("gives a singleton its new name as the key", async () => {
    const store = await TestStore.with(row("shop/singleton/billing billing", "1", { run: 7 }));
    await rename(store.path, "singleton/billing", "singleton/invoices");
    expect(await store.rows()).toEqual([row("shop/singleton/invoices invoices", "1", { run: 7 })]);
  });

  it("leaves the jobs when it moves the entities called job", async () => {
    const jobs = [row("shop/job a", JOB), row("shop/job \uffff3b", JOB)];
    const others = [row("shop/job \uffff2a", ENTITY), row("shop/job b", null, { due: 1 }), row("shop/job c", ENTITY)];
    const store = await TestStore.with(...jobs, ...others);
    await rename(store.path, "job", "task");
    const moved = [row("shop/task a", ENTITY), row("shop/task b", null, { due: 1 }), row("shop/task c", ENTITY)];
    expect(await store.rows()).toEqual([...jobs, ...moved]);
  });

  it("moves a job past the entities that have its old and its new name as keys", async () => {
    const others = [row("shop/job a", ENTITY), row("shop/job b", ENTITY)];
    const store = await TestStore.with(...others, row("shop/job \uffff3a", JOB));
    await rename(store.path, "job/a", "job/b");
    expect(await store.rows()).toEqual([...others, row("shop/job \uffff3b", JOB)]);
    await rename(store.path, "job/b", "job/c");
    expect(await store.rows()).toEqual([...others, row("shop/job c", JOB)]);
  });

  it("moves all types to another system, without the identity", async () => {
    const ids = ["cart a", "job \uffff2a", "singleton/billing billing"];
    const store = await TestStore.with(...ids.map((id) => row(`shop/${id}`, id)), row("shop/~identity id"));
    await rollcallStore("rename", store.path, "--system", "shop", "--to-system", "market");
    expect(await store.rows()).toEqual([...ids.map((id) => row(`market/${id}`, id)), row("shop/~identity id")]);
  });

  it.each([
    ["cart", "cart", "are the same"],
    ["cart", "singleton/cart", "of one kind"],
    ["shop/cart", "shop/basket", "without the system"],
    ["cart", "job", "share a collection with jobs"],
  ])("refuses to rename %s to %s", async (from, to, why) => {
    expect(await rename("shop.db", from, to)).toMatchObject({ code: 2, err: expect.stringContaining(why) });
  });
});

class Reminder extends DistributedActor.with("remind") {
  remind(): void {
    this.context.storage.setAlarm("remind", this.context.now() + 86_400_000);
  }

  onAlarm(): void {}

  async run(): Promise<void> {}
}

/** The same store, which notes the shard of each write with alarms. */
function noting(store: Store, shards: Record<string, number>): Store {
  const commit: Store["commit"] = (writes) => {
    for (const { alarms, collection, key, shard } of writes)
      if (alarms.length > 0) shards[`${collection} ${key}`] = shard;
    return store.commit(writes);
  };
  return { ...store, commit, [Symbol.asyncDispose]: async () => {} };
}

it("import and rename store alarms in the shards in which a node stores them", async () => {
  const [original, target] = [await TestStore.with(), await TestStore.with()];
  const [ofNode, ofCommands] = [{}, {}];
  const store = noting(original.store, ofNode);
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  try {
    for (const type of ["cart", "basket"]) {
      const reminders = entities(system).host(type, { actor: Reminder, store });
      const watchers = workers(system).host(`${type}s`, { actor: Reminder, store });
      for (const key of ["ada", "注文 $🛒", "\0", "\uffff0", "\uffff2a"]) await reminders.get(key).remind();
      for (const key of ["7", "注文.$🛒"]) await watchers.get(key).remind();
    }
    await system.singleton.host("billing", { actor: Reminder, store }).remind();
  } finally {
    await system.shutdown();
  }
  const module = target.module(noting(target.store, ofCommands));
  await rollcallStore(
    "import",
    module,
    await exportOf(await original.rows(), "--types", "cart,workers/carts,singleton/billing"),
  );
  await rename(module, "cart", "basket");
  await rename(module, "workers/carts", "workers/baskets");
  expect(Object.keys(ofNode)).toHaveLength(15);
  expect(ofCommands).toEqual(ofNode);
});
