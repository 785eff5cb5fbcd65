import { hash } from "node:crypto";
import { withOptions } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { keysUpTo, type StoredNode, StoredWorld } from "../../support/stored-world.js";

const digest = (text: string, length: number) => hash("sha256", text, "base64url").slice(0, length);

function add(world: StoredWorld, { boxes }: StoredNode, ...keys: string[]) {
  return world.outcome(
    Promise.all(keys.map((idempotencyKey) => withOptions(boxes.get("a"), { idempotencyKey }).add())),
  );
}

/** A record without an index, in which the key `k7` has the result 7. The receipts before `early` are 30 s older. */
async function plantReceipts(world: StoredWorld, start: number, early: number, end: number): Promise<void> {
  const call = digest("add[]", 8);
  const receipts = Array.from({ length: end - start }, (_, at) => [
    digest(`"k${start + at}"`, 16),
    call,
    "ok",
    start + at,
  ]);
  const full = Array.from({ length: Math.ceil(receipts.length / 64) }, (_, at) =>
    receipts.slice(64 * at, 64 * at + 64),
  );
  const head = {
    generation: "g",
    start,
    paged: start,
    swept: start,
    end,
    firstPage: 0,
    nextPage: 0,
    full,
    tail: [],
    tailBytes: 0,
  };
  const period = (since: number, receipts: number) => ({
    [`@${since}`]: { since, lastAt: since, receipts, results: 0 },
  });
  const periods = { ...period(Math.floor(world.now) - 30_000, early), ...period(Math.floor(world.now), end) };
  await world.plant(
    "a",
    JSON.stringify({ format: 2, migrations: 0, values: {}, lists: { "\uffffreceipts": head }, periods }),
  );
}

describe("the index of receipts", () => {
  it("finds each receipt after a start that reads few pages, until the receipt expires", async () => {
    await using world = new StoredWorld({ receiptLifetimeMs: 60_000 });
    let reads = 0;
    world.wrap = (store) => ({
      ...store,
      async read(ids, request) {
        reads += ids.filter(({ collection }) => collection.endsWith("~pages")).length;
        return (await store.read?.(ids, request)) ?? [];
      },
    });
    await plantReceipts(world, 65_000, 70_000, 133_500);
    const node = await world.add();
    const numbers = [65_000, 65_535, 65_536, 131_071, 131_072, 133_119, 133_120, 133_499];
    for (let number = 65_001; number < 133_500; number += 499) numbers.push(number);
    const keys = numbers.map((number) => `k${number}`);
    expect(await add(world, node, ...keys)).toEqual(numbers);
    await world.clock.advance(1_000);
    await world.outcome(node.boxes.restart("a"));
    reads = 0;
    expect(await add(world, node, "new")).toEqual([1]);
    expect(reads).toBeLessThan(20);
    expect(node.system.cluster.explain().actors?.storage?.live?.bytes).toBeLessThan(200_000);
    expect(await add(world, node, ...keys)).toEqual(numbers);

    await world.clock.advance(50_000);
    expect(await add(world, node, "k65000", "k69999", "k70000", "k69999")).toEqual([2, 3, 70_000, 3]);
    await world.clock.advance(30_000);
    await world.outcome(node.boxes.restart("a"));
    expect(await add(world, node, "k69999", "k70000")).toEqual([3, 4]);
    await world.clock.advance(100_000);
    const state = '{"format":1,"migrations":0,"values":{"count":4}}';
    expect([world.recordOf("a"), await world.pages()]).toMatchObject([{ state, alarms: [] }, []]);
  });

  it("finds the receipts of calls that complete a segment", async () => {
    await using world = new StoredWorld();
    await plantReceipts(world, 65_400, 65_410, 131_000);
    const numbers = keysUpTo(200).map((_, at) => 65_400 + at);
    const old = numbers.map((number) => `k${number}`);
    const node = await world.add();
    expect(await add(world, node, ...old, ...old)).toEqual([...numbers, ...numbers]);
    const first = await add(world, node, ...keysUpTo(100));
    expect(await add(world, node, ...keysUpTo(100), ...old)).toEqual([...first, ...numbers]);
    await world.outcome(node.boxes.restart("a"));
    expect([await add(world, node, ...keysUpTo(100)), world.stored("a")]).toEqual([first, { count: 100 }]);
  });

  it.each([2 ** 31, 2 ** 32])("finds the receipts on both sides of the position %d", async (border) => {
    await using world = new StoredWorld();
    await plantReceipts(world, border - 1_100, border - 1_000, border - 50);
    const node = await world.add();
    const first = await add(world, node, ...keysUpTo(1_200));
    await world.outcome(node.boxes.restart("a"));
    expect(await add(world, node, `k${border - 1_100}`, ...keysUpTo(1_200))).toEqual([border - 1_100, ...first]);
    expect(world.stored("a")).toEqual({ count: 1_200 });
  });

  it("finds each receipt while its filter grows", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    for (let round = 0; round < 6; round++) {
      const keys = keysUpTo(400).map((key) => `${round} ${key}`);
      const results = await add(world, node, ...keys);
      expect(await add(world, node, ...keys, "0 k0")).toEqual([...(results as number[]), 1]);
    }
  });

  it("lets the calls of a reentrant actor begin in order, although some wait for a page", async () => {
    await using world = new StoredWorld({ reentrant: true });
    await plantReceipts(world, 65_400, 65_410, 65_600);
    const node = await world.add();
    await add(world, node, "first");
    await world.clock.advance(1_000);
    await world.outcome(node.boxes.restart("a"));
    await add(world, node, ...keysUpTo(20));
    const keys = keysUpTo(60).slice(20);
    expect(await add(world, node, ...keys)).toEqual(keys.map((_, at) => 22 + at));
  });

  it("tells two keys with the same fingerprint apart", async () => {
    await using world = new StoredWorld();
    const node = await world.add();
    const twins = ["k17084", "k73485"];
    expect(new Set(twins.map((key) => hash("sha256", `"${key}"`).slice(0, 8))).size).toBe(1);
    expect(await add(world, node, ...twins, ...twins)).toEqual([1, 2, 1, 2]);
  });
});
