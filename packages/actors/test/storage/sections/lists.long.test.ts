import type { DurableStorage } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { RecordId } from "@rollcall/core/store";
import { describe, expect, it } from "vitest";
import { addMany, type Script, type StoredNode, StoredWorld, storeOf } from "../../support/stored-world.js";

const numbers = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);
const fill =
  (count: number): Script =>
  (storage) =>
    storage.list("log").append(...numbers(0, count));
const all: Script = (storage) => storage.list("log").slice();

async function collect<Item>(items: AsyncIterable<Item> | Item[]): Promise<Item[]> {
  const collected: Item[] = [];
  for await (const item of items) collected.push(item);
  return collected;
}

describe("a list", () => {
  it.each(["with", "without"])("behaves like an array, in a store %s read", async (kind) => {
    await using world = new StoredWorld();
    if (kind === "without") world.wrap = ({ claim, commit, due, keys, name }) => ({ claim, commit, due, keys, name });
    const { boxes } = await world.add();
    const upTo = (most: number) => Math.floor(world.random() * most);
    let model: [number, string][] = [];
    let end = 0;
    for (let round = 0; round < 120; round++) {
      const size = round % 7 === 0 ? 3_000 : 5;
      const added = numbers(0, upTo(round % 3 === 0 ? 200 : 9)).map((): [number, string] => [
        end++,
        "あ".repeat(upTo(size)),
      ]);
      const keep = round % 10 === 9 ? upTo(round % 40 === 39 ? 5 : 900) : Infinity;
      model = [...model, ...added].filter(([position]) => position >= end - keep);
      const [one, other, from] = [upTo(1_200) - 600, upTo(1_200) - 600, end - upTo(400)];
      const seen = await world.run(boxes.get("a"), async (storage) => {
        const list = storage.list<[number, string]>("__proto__");
        list.append(...added);
        list.trim(keep);
        const positions = async (reverse: boolean) =>
          (await collect(list.entries({ from, reverse }))).map(([at, [own]]) => at === own && at);
        return [
          list.length,
          await list.slice(one, other),
          await list.slice(one),
          await positions(false),
          await positions(true),
        ];
      });
      const kept = model.map(([position]) => position);
      expect(seen).toEqual([
        model.length,
        model.slice(one, other),
        model.slice(one),
        kept.filter((at) => at >= from),
        kept.filter((at) => at <= from).reverse(),
      ]);
      if (round % 13 === 0) await world.outcome(boxes.restart("a"));
      await world.clock.advance(round % 4 === 0 ? 3_000 : 0);
    }
    await world.run(boxes.get("a"), (storage) => storage.clear());
    await world.clock.advance(25_000);
    expect([await world.pages(), world.recordOf("a")]).toMatchObject([[], { state: null, alarms: [] }]);
  });

  it("writes less than 5 kB for an entry of 1 kB, and starts from a small record", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    const append = () => world.call(boxes.get("a"), (storage) => storage.list("log").append("x".repeat(1_000)));
    expect(await world.outcome(Promise.all(numbers(0, 900).map(append)))).toEqual(numbers(0, 900));
    await world.clock.advance(100);
    let bytes = 0;
    world.store.onWrite = ({ state }) => {
      bytes += state?.length ?? 0;
    };
    for (let at = 0; at < 200; at++) await world.outcome(append());
    expect(bytes / 200).toBeLessThan(5_000);
    await world.clock.advance(100);
    await world.outcome(boxes.restart("a"));
    expect(world.recordOf("a")?.state?.length).toBeLessThan(13_000);
    expect(await world.outcome(boxes.inspect("a"))).toMatchObject({
      lists: [{ name: "log", length: 1_100 }],
      alarms: [],
    });
  });

  it("needs hardly any request for the pages of a busy writer, and deletes those that it has only claimed", async () => {
    await using world = new StoredWorld();
    const claimed: RecordId[] = [];
    let claims = 0;
    world.wrap = (store) => ({
      ...store,
      claim(ids, request) {
        const pages = ids.filter(({ collection }) => collection.endsWith("~pages"));
        claimed.push(...pages);
        claims += Math.sign(pages.length);
        return store.claim(ids, request);
      },
    });
    const node = await world.add();
    const append = () => world.call(node.boxes.get("a"), (storage) => storage.list("log").append("x".repeat(1_000)));
    await world.outcome(numbers(0, 200).reduce((last) => last.then(append), Promise.resolve(0)));
    expect(storeOf(node).commits + claims).toBeLessThan(215);
    // This makes a claim of the owner invalid.
    await world.outcome(world.store.connect().claim(claimed.slice(-1)));
    for (let at = 0; at < 60; at++) await world.outcome(append());
    expect(await world.run(node.boxes.get("a"), all)).toHaveLength(260);
    expect(world.logged.filter(({ message }) => /pages/.test(`${message}`))).toEqual([]);
    await world.outcome(node.boxes.erase("a"));
    expect(claimed.filter((id) => world.store.read(id) !== undefined)).toEqual([]);
  });

  it("takes a burst that is larger than its record may be", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    const calls = numbers(0, 150).map(() =>
      world.call(box, (storage) => storage.list("log").append("x".repeat(100_000))),
    );
    expect(await world.outcome(Promise.all(calls))).toEqual(numbers(0, 150));
  });

  it("undoes the changes of a call that throws, although pages were written and swept meanwhile", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    void world.call(box, fill(500));
    void world.call(box, (storage) => storage.list("log").trim(300));
    await world.run(box, async (storage, { clock }) => {
      storage.clear();
      storage.list("log").append(...numbers(0, 100));
      await sleep(clock, 12_000);
      throw new Error("no");
    });
    await world.clock.advance(30_000);
    expect([await world.run(box, all), (await world.pages()).length]).toEqual([numbers(200, 500), 4]);
  });

  it("lets a slow reader go on after the entries that are swept meanwhile", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, fill(500));
    await world.clock.advance(100);
    let reader: AsyncIterable<[number, unknown]> | undefined;
    await world.run(box, (storage) => {
      reader = storage.list("log").entries();
      storage.list("log").trim(1);
    });
    await world.clock.advance(15_000);
    expect(await world.outcome(collect(reader ?? []))).toEqual([[499, 499]]);
  });

  it.each(["claim", "commit"] as const)(
    "gets no page from a %s of its old owner that arrives after the deletion",
    async (method) => {
      await using world = new StoredWorld();
      const [{ boxes }] = (await addMany(world, 2)) as [StoredNode];
      const late = Promise.withResolvers<void>();
      world.wrap = (store) => ({
        ...store,
        [method]: async (ids: never[]) => {
          if (ids.some(({ collection }) => /~pages/.test(collection))) await late.promise;
          return await store[method](ids);
        },
      });
      await world.add();
      await world.run(boxes.get("a"), fill(64));
      world.wrap = (store) => store;
      await world.add();
      expect(await world.outcome(boxes.erase("a"))).toBe(true);
      late.resolve();
      await world.clock.advance(1_000);
      expect([await world.pages(), world.recordOf("a")]).toEqual([[], undefined]);
    },
  );

  it("takes over a value in a migration", async () => {
    const toList = (storage: DurableStorage) => {
      storage.list("log").append(...(storage.get<number[]>("log") ?? []));
      storage.delete("log");
    };
    await using world = new StoredWorld({ migrations: [toList] });
    await world.plant("a", JSON.stringify({ format: 1, migrations: 0, values: { log: numbers(0, 200) } }));
    const { boxes } = await world.add();
    expect(await world.run(boxes.get("a"), all)).toEqual(numbers(0, 200));
    await world.outcome(boxes.restart("a"));
    expect([await world.run(boxes.get("a"), all), world.stored("a")]).toEqual([numbers(0, 200), {}]);
  });

  it.each([2 ** 31, 2 ** 32])("keeps its order when its positions and page numbers pass %d", async (border) => {
    await using world = new StoredWorld();
    const [start, page] = [border - 100, border - 2];
    const positions = { start, paged: start, swept: start, end: start + 1, firstPage: page, nextPage: page };
    const log = { generation: "g", ...positions, full: [], tail: [-1], tailBytes: 2 };
    await world.plant("a", JSON.stringify({ format: 2, migrations: 0, values: {}, lists: { log } }));
    const { boxes } = await world.add();
    await world.run(boxes.get("a"), fill(400));
    await world.clock.advance(1_000);
    await world.outcome(boxes.restart("a"));
    const entries = await world.run(boxes.get("a"), (storage) =>
      collect(storage.list("log").entries({ from: border - 1 })),
    );
    expect(entries).toEqual(numbers(98, 400).map((value) => [start + 1 + value, value]));
    expect(await world.pages()).toContain(`g.${border}`);
  });

  it("names a page that is missing, instead of leaving its entries out", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, fill(200));
    await world.clock.advance(100);
    const id = { collection: "simulated/box~pages", key: (await world.pages())[1] as string };
    await world.outcome(
      world.store
        .connect()
        .commit([{ ...id, version: world.store.read(id)?.version ?? 0, state: null, alarms: [], shard: 0 }]),
    );
    await expect(world.clock.settle(world.call(box, all))).rejects.toThrow(
      `The page "${id.key}" in simulated/box~pages of simulated is missing`,
    );
  });

  it.each<[Script, RegExp]>([
    [(storage) => storage.list(7 as never), /name of a list is 7/],
    [(storage) => storage.list({ prefix: "a" } as never), /filter storage\.names\(\)/],
    [(storage) => storage.list("log").slice("5" as never), /index of slice/],
    [(storage) => storage.list("log").entries({ from: Number.NaN }), /position from is NaN/],
    [(storage) => storage.list("log").trim(-1), /number of entries to keep/],
    [(storage) => storage.list("log").append(() => {}), /cannot store an entry of the list "log"/],
    [(storage) => storage.list("log").append("x".repeat(2 ** 20)), /maxStorageBytes/],
    [(storage) => numbers(0, 10).map(() => storage.list("log").append("x".repeat(1e6))), /in several calls/],
    [(storage) => numbers(0, 1_001).map((at) => storage.list(`${at}`).append(1)), /has 1000 lists/],
  ])("refuses bad input, and stores nothing (%#)", async (script, message) => {
    await using world = new StoredWorld();
    await expect(world.clock.settle(world.call((await world.add()).boxes.get("a"), script))).rejects.toThrow(message);
    expect(world.stored("a")).toBeUndefined();
  });
});

it("an append keeps the fields that a later release has added to the head of the list", async () => {
  await using world = new StoredWorld();
  const positions = { start: 0, paged: 0, end: 1, firstPage: 0, nextPage: 0, swept: 0 };
  const log = { generation: "g", ...positions, full: [], tail: [[1]], tailBytes: 4, later: { a: '"' } };
  await world.plant("a", JSON.stringify({ format: 2, migrations: 0, values: {}, lists: { log } }));
  await world.run((await world.add()).boxes.get("a"), (storage) => storage.list("log").append([]));
  const { lists } = JSON.parse(world.recordOf("a")?.state as string);
  expect(lists).toEqual({ log: { ...log, end: 2, tail: [[1], []], tailBytes: 7 } });
});
