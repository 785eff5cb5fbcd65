import { replaceEntry } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { type Script, StoredWorld } from "../../support/stored-world.js";

const texts = (count: number) => Array.from({ length: count }, (_, at) => `<${at}>`);
const fill =
  (count: number): Script =>
  (storage) =>
    storage.list("log").append(...texts(count));
const all: Script = (storage) => storage.list("log").slice();
const isPage = ({ collection }: { readonly collection: string }) => collection.endsWith("~pages");

/** All that the database has of the entity. */
async function bytesOf(world: StoredWorld): Promise<string> {
  const pages = (await world.pages()).map((key) => world.store.read({ collection: "simulated/box~pages", key }));
  return [world.recordOf("a"), ...pages].map((record) => record?.state).join();
}

describe("a replaced entry of a list", () => {
  it.each(["with", "without"])("is read as in an array, and leaves a store %s read", async (kind) => {
    await using world = new StoredWorld();
    if (kind === "without") world.wrap = ({ claim, commit, due, keys, name }) => ({ claim, commit, due, keys, name });
    const { boxes } = await world.add();
    const upTo = (most: number) => Math.floor(world.random() * most);
    const model: (string | null)[] = [];
    const gone: unknown[] = [];
    for (let round = 0, start = 0; round < 80; round++) {
      const added = texts(1 + upTo(round % 3 === 0 ? 200 : 9)).map((text) => `[${round}${text}`);
      model.push(...added);
      if (round % 10 === 9) start = Math.max(start, model.length - upTo(round % 20 === 9 ? 5 : 500));
      const changes = texts(6).map((text, at) => {
        const position = Math.max(0, model.length - 1 - upTo(at % 2 === 0 ? 70 : 700));
        gone.push(model[position]);
        model[position] = at === 0 ? null : `(${round}${text}`;
        return [position, model[position]] as const;
      });
      const seen = await world.run(boxes.get("a"), (storage) => {
        const list = storage.list("log");
        list.append(...added);
        for (const [position, entry] of changes) replaceEntry(list, position, entry);
        list.trim(model.length - start);
        return list.slice();
      });
      expect(seen).toEqual(model.slice(start));
      if (round % 13 === 0) await world.outcome(boxes.restart("a"));
      await world.clock.advance(round % 4 === 0 ? 3_000 : 0);
    }
    await world.clock.advance(30_000);
    const bytes = await bytesOf(world);
    expect([...gone, "replaced"].filter((entry) => entry !== null && bytes.includes(String(entry)))).toEqual([]);
  });

  it.each([1_000, 50_000])("costs one page in a list of %i", async (count) => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, fill(count));
    await world.clock.advance(1_000);
    const written: number[] = [];
    world.store.onWrite = ({ collection, state }) => void (/box/.test(collection) && written.push(state?.length ?? 0));
    await world.run(box, (storage) => replaceEntry(storage.list("log"), 500, ""));
    await world.clock.advance(100);
    expect(written.map((bytes) => bytes < 1_000)).toEqual([true, true, true]);
    expect(await bytesOf(world)).not.toContain("<500>");
  });

  it.each([-1, 200, 1.5])("returns if its call throws, as for the position %d", async (position) => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, fill(200));
    const code = await world.run(box, (storage) => {
      for (const each of [3, 199, position]) replaceEntry(storage.list("log"), each, "");
    });
    await world.clock.advance(1_000);
    expect([code, await world.run(box, all)]).toEqual(["INVALID_OPTION", texts(200)]);
  });

  it.each(["claim", "commit"] as const)(
    "stays away if its owner crashes, whose %s of the page arrives late",
    async (method) => {
      await using world = new StoredWorld({}, { backend: true });
      const box = (await world.add()).boxes.get("a");
      const late = Promise.withResolvers<void>();
      world.wrap = (store) => ({
        ...store,
        [method]: (ids: never[], request: never) =>
          ids.some(isPage)
            ? late.promise.then<unknown>(() => world.store.connect()[method](ids, request))
            : store[method](ids, request),
      });
      const { system } = await world.add();
      await world.run(box, fill(64));
      await world.run(box, (storage) => replaceEntry(storage.list("log"), 3, ""));
      expect(await bytesOf(world)).toContain("<3>");
      world.kill(system);
      await world.clock.advance(30_000);
      late.resolve();
      await world.clock.advance(1_000);
      expect(await bytesOf(world)).not.toContain("<3>");
      expect(await world.run(box, all)).toEqual(texts(64).with(3, ""));
    },
  );

  it("is not overwritten by a former owner whose claim of the page arrives late", async () => {
    await using world = new StoredWorld();
    const box = (await world.add()).boxes.get("a");
    await world.run(box, fill(64));
    await world.clock.advance(1_000);
    const late = Promise.withResolvers<void>();
    world.wrap = (store) => ({
      ...store,
      claim: async (ids, request) => {
        if (ids.some(isPage)) await late.promise;
        return await store.claim(ids, request);
      },
    });
    await world.add();
    await world.add();
    await world.run(box, (storage) => replaceEntry(storage.list("log"), 3, "earlier"));
    world.wrap = (store) => store;
    await world.add();
    await world.run(box, (storage) => replaceEntry(storage.list("log"), 3, "later"));
    await world.clock.advance(100);
    late.resolve();
    await world.clock.advance(1_000);
    expect(await bytesOf(world)).not.toContain("earlier");
    expect(await world.run(box, all)).toEqual(texts(64).with(3, "later"));
  });
});
