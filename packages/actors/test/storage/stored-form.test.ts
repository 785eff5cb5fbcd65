import { readFileSync } from "node:fs";
import { runInNewContext } from "node:vm";
import { type ActorRef, wireType } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { type Box, StoredWorld } from "../support/stored-world.js";

class Money {
  readonly cents: bigint;

  constructor(cents: bigint) {
    this.cents = cents;
  }
}

const types = [
  wireType({ name: "money", class: Money, encode: ({ cents }) => cents, decode: (cents: bigint) => new Money(cents) }),
];
const newWorld = () =>
  new StoredWorld({ idleMs: 1_000 }, { configure: ({ actors }) => void Object.assign(actors, { types }) });

/** Written by commit c6e39c23. Never change the file: every later version has to open it. */
const FORMAT_1 = readFileSync(new URL("format-1.txt", import.meta.url), "utf8").trim();

const VALUES: Record<string, unknown> = {
  plain: { text: "日本語 😀 \u0000 \ud800", list: [1, -2.5, true, null], nested: {} },
  numbers: [Number.NaN, Infinity, -Infinity, -0, 2n ** 70n],
  missing: { field: undefined, list: [undefined] },
  dates: [new Date("2030-01-02T03:04:05.678Z"), new Date(Number.NaN)],
  pattern: /a\/b/giu,
  collections: new Map<unknown, unknown>([[{ id: 1 }, new Set(["a", 1])]]),
  binary: [Buffer.from("abc"), Uint8Array.of(1, 2), Float64Array.of(0.5), BigInt64Array.of(-1n)],
  buffers: [Uint8Array.of(7).buffer, new DataView(Uint8Array.of(8).buffer)],
  errors: [new RangeError("far", { cause: "why" }), new AggregateError([new Error("one")], "all")],
  registered: new Money(199n),
  dollar: { $: "Date", value: "not a date" },
  ["__proto__"]: "a name like any other",
};

const readAll = (world: StoredWorld, box: ActorRef<Box>, names: readonly string[]) => {
  const values: unknown[] = [];
  return world.run(box, (storage) => void values.push(...names.map((name) => storage.get(name)))).then(() => values);
};

describe("the stored form", () => {
  it("of format 1 opens whole", async () => {
    await using world = newWorld();
    const { boxes } = await world.add();
    await world.plant("a", FORMAT_1);
    expect(await readAll(world, boxes.get("a"), Object.keys(VALUES))).toStrictEqual(Object.values(VALUES));
    await world.outcome(boxes.get("other").add(5));
    expect(await world.run(boxes.get("a"), (storage) => storage.get<ActorRef<Box>>("reference")?.add())).toBe(6);
  });

  it("with a damaged value is an error, not another value", async () => {
    await using world = newWorld();
    const { boxes } = await world.add();
    const damaged = ["Date", "Number", "BigInt", "Set", "Map", "Object", "Error", "Buffer", "Function"];
    const values = Object.fromEntries(damaged.map(($) => [$, { $, value: "no, thanks!" }]));
    await world.plant("a", JSON.stringify({ format: 1, migrations: 0, values }));
    for (const name of damaged)
      expect(await world.run(boxes.get("a"), (storage) => storage.get(name)), name).toBe("UNDECODABLE");
  });

  it("is written as that file has it", async () => {
    await using world = newWorld();
    const { boxes } = await world.add();
    await world.run(boxes.get("a"), (storage) => {
      for (const [name, value] of Object.entries(VALUES)) storage.set(name, value);
      storage.set("reference", boxes.get("other"));
    });
    const state = world.store.read({ collection: "simulated/box", key: "a" })?.state;
    const withoutNode = (text: unknown) => String(text).replace(/@[^/]+/, "");
    expect(withoutNode(state)).toBe(withoutNode(FORMAT_1));
  });
});

describe("a stored value", () => {
  class Point {
    x = 1;
  }

  it.each([
    ["an object of a class", () => new Point()],
    ["an object without a prototype", () => Object.assign(Object.create(null), { a: 1 })],
    ["a view of a part of a buffer", () => Uint16Array.of(1, 2, 3).subarray(1)],
    ["objects of another realm", () => runInNewContext("[{ a: new Date(5) }, new Map([[1, new Set([2])]]), /a/g]")],
    ["an error of a class", () => new (class Refused extends TypeError {})("no")],
  ])("comes back as a call would carry it: %s", async (_, make) => {
    await using world = newWorld();
    const box = (await world.add()).boxes.get("a");
    const sent = await world.run(box, make);
    await world.run(box, (storage) => storage.set("value", make()));
    await world.clock.advance(3_000);
    const [stored] = await readAll(world, box, ["value"]);
    expect(stored instanceof Error ? String(stored) : stored).toStrictEqual(
      sent instanceof Error ? String(sent) : sent,
    );
  });

  it("is refused like the result of a call if it would come back as what its toJSON returns", async () => {
    await using world = newWorld();
    const box = (await world.add()).boxes.get("a");
    const url = new URL("https://example.com/a");
    expect(await world.run(box, () => url)).toBe("NOT_SENDABLE");
    expect(await world.run(box, (storage) => storage.set("value", url))).toBe("NOT_SENDABLE");
  });

  it("is a copy: changing what was set or got changes nothing", async () => {
    await using world = newWorld();
    const result = await world.run((await world.add()).boxes.get("a"), (storage) => {
      const typed = storage.as<{ items: string[] }>();
      const items = ["a"];
      typed.set("items", items);
      items.push("b");
      typed.get("items")?.push("c");
      // @ts-expect-error: the compiler checks the type
      void (() => typed.set("items", 1));
      return typed.get("items");
    });
    expect(result).toEqual(["a"]);
  });

  const cycle: Record<string, unknown> = {};
  cycle.self = cycle;

  it.each([
    [{ user: { save() {} } }, "user.save: a function cannot be sent"],
    [[Promise.resolve()], "[0]: a promise cannot be sent; await it first"],
    [cycle, "self: a cycle cannot be sent"],
    [JSON.parse('{"__proto__":1}'), "an object has a key called __proto__"],
  ])("that a call could not carry is refused with its path: %#", async (value, why) => {
    await using world = newWorld();
    const call = world.call((await world.add()).boxes.get("a"), (storage) => storage.set("value", value));
    await expect(world.clock.settle(call)).rejects.toMatchObject({
      code: "NOT_SENDABLE",
      message: expect.stringContaining(`cannot store "value": ${why}`),
    });
  });
});
