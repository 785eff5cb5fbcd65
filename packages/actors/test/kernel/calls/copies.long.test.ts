import type { ClusterSettings } from "@rollcall/cluster";
import { DistributedActor, receptionKey, type WireType, wireType, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { keptMegabytes } from "../../../../core/test/support/collect-garbage.js";
import { pair } from "../../support/pair.js";
import { StoredWorld } from "../../support/stored-world.js";

class Post extends DistributedActor.with("read", "tag", "fail", "count", "keysOf") {
  readonly #post: { tags: string[]; viewer?: string } = { tags: [] };

  read(): { tags: string[]; viewer?: string } {
    return this.#post;
  }

  tag(tags: string[]): string[] {
    this.#post.tags = tags;
    return tags;
  }

  fail(): never {
    throw Object.assign(new Error("no such post"), { code: "NOT_FOUND", expected: true });
  }

  async *count(): AsyncGenerator<{ views: number }> {
    for (const state = { views: 1 }; state.views <= 3; state.views++) yield state;
  }

  keysOf(value: object): number {
    return Reflect.ownKeys(value).length;
  }
}

describe.each([
  ["another node", "here"],
  ["the actor's node", "there"],
] as const)("for a caller on %s", (_, place) => {
  async function blog() {
    const world = await pair();
    return Object.assign(world, { post: world[place].resolve(Post, String(world.there.spawn(Post))) });
  }

  it("a change of an argument or a result does not reach the actor", async () => {
    await using world = await blog();
    const tags = ["news"];
    const tagged = world.post.tag(tags);
    tags.length = 0;
    await world.settle(tagged);
    (await world.settle(world.post.read())).viewer = "ada@example.org";
    expect(await world.settle(world.post.read())).toEqual({ tags: ["news"] });
  });

  it("an error of an unregistered class arrives as REMOTE_ERROR", async () => {
    await using world = await blog();
    expect(await world.failure(world.post.fail())).toMatchObject({
      code: "REMOTE_ERROR",
      remote: { code: "NOT_FOUND" },
    });
  });

  it("a symbol as a key does not arrive", async () => {
    await using world = await blog();
    expect(await world.settle(world.post.keysOf({ [Symbol.for("gt")]: 5, total: 1 }))).toBe(1);
  });

  it("a stream has each value as it was when the generator yielded it", async () => {
    await using world = await blog();
    const values: unknown[] = [];
    const read = async () => {
      for await (const value of world.post.count()) values.push(value);
    };
    await world.settle(read());
    expect(values).toEqual([{ views: 1 }, { views: 2 }, { views: 3 }]);
  });
});

class Money {
  readonly parts: readonly number[];

  constructor(parts: readonly number[]) {
    this.parts = parts;
  }
}

const MONEY = wireType({
  name: "money",
  class: Money,
  encode: ({ parts }) => parts,
  decode: (parts) => new Money(parts),
});

it.each<[string, object]>([
  ["primitives", [undefined, null, true, 1.5, Number.NaN, 1n, 2n ** 70n, "ada\ud83d"]],
  ["an object without a prototype", Object.assign(Object.create(null), { a: 1 })],
  ["an array with a hole", Object.assign([], { 2: "last" })],
  ["a date", new Date(1)],
  ["an invalid date", new Date(Number.NaN)],
  ["a date with fields of its own", Object.assign(new Date(1), { zone: "UTC", toJSON: "data" })],
  ["a date with a valueOf of its own", Object.assign(new Date(1), { valueOf: () => 2 })],
  ["a map", new Map([[{ id: 1 }, new Set([[2]])]])],
  ["a buffer", Buffer.from("ada")],
  ["a part of a typed array", new Float32Array([1, 2, 3]).subarray(1)],
  ["a regular expression", /a/giu],
  ["a registered class", new Money([1, 2])],
])("%s: a local call returns a copy that equals the result of a remote call", async (_, value) => {
  await using world = await pair(({ actors }) => {
    actors.types = [MONEY];
  });
  const [local, remote] = await world.settle(Promise.all([world.local.echo(value), world.remote.echo(value)]));
  expect(local).toStrictEqual(remote);
  expect(local).not.toBe(value);
  if (value instanceof Money) expect((local as Money).parts).not.toBe(value.parts);
});

it.each<[string, WireType["class"], object]>([
  ["Date", Date, new Date(1)],
  ["Set", Set, new Set([1])],
  ["Float32Array", Float32Array, new Float32Array(1)],
])("a type that is registered for %s decides what local and remote calls deliver", async (name, Class, value) => {
  await using world = await pair(({ actors }) => {
    actors.types = [{ name, class: Class, encode: () => "encoded", decode: (wire) => ({ wire }) }];
  });
  const results = await world.settle(Promise.all([world.local.echo(value), world.remote.echo(value)]));
  expect(results).toEqual([{ wire: "encoded" }, { wire: "encoded" }]);
});

it("a subclass of Date with a method is refused in local and remote calls, also after a plain date", async () => {
  class Birthday extends Date {
    isToday(): boolean {
      return false;
    }
  }
  await using world = await pair();
  for (const ref of [world.local, world.remote]) {
    const call = world.settle(ref.echo([new Date(1), new Birthday(1)]));
    await expect(call).rejects.toThrow("An object of the class Birthday would lose its class");
  }
});

it("in a burst of local calls, large arguments are decoded only when their call begins", async () => {
  let copies = 0;
  await using world = await pair(({ actors }) => {
    actors.types = [{ ...MONEY, decode: (parts) => new Money([...parts, ++copies]) }];
  });
  const rows = Array.from({ length: 300 }, (_, id) => ({ id }));
  class Shop extends DistributedActor.with("reprice") {
    reprice(given: typeof rows, { parts }: Money): [number, number] {
      return [given.length, copies - Number(parts.at(-1))];
    }
  }
  const calls = Array.from({ length: 100 }, () => world.there.spawn(Shop).reprice(rows, new Money([])));
  rows.length = 0;
  // No other copy was made between the one that the method gets and its start.
  expect((await world.settle(Promise.all(calls))).slice(16)).toEqual(Array(84).fill([300, 0]));
});

describe("a caller that uses one object for several calls", () => {
  function tagEach(call: (name: string, tags: string[]) => Promise<string[]>): Promise<string[][]> {
    const tags: string[] = [];
    return Promise.all(["ada", "bob"].map((name) => call(name, Object.assign(tags, [name]))));
  }

  it("gives each entity its own arguments, also if the calls wait for an owner", async () => {
    await using world = new StoredWorld();
    const { system } = await world.add();
    const posts = entities(system).proxy("post", Post);
    const tagged = tagEach((name, tags) => posts.get(name).tag(tags));
    entities(system).host("post", Post);
    expect(await world.clock.settle(tagged)).toEqual([["ada"], ["bob"]]);
  });

  it("gives each entity its own large arguments, which take little heap while they wait", async () => {
    await using world = new StoredWorld();
    const { system } = await world.add();
    const posts = entities(system).proxy("post", Post);
    const rows = Array.from({ length: 2_000 }, () => ({ of: "" }));
    const name = (at: number) => {
      for (const row of rows) row.of = `${at}`;
      return rows as never;
    };
    const tagged: Promise<unknown>[] = [];
    const megabytes = await keptMegabytes(() => {
      for (let at = 0; at < 100; at++) tagged.push(posts.get(`${at}`).tag(name(at)));
    });
    // The objects of 100 copies take 8 MB.
    expect(megabytes).toBeLessThan(4);
    entities(system).host("post", Post);
    const results = await world.clock.settle(Promise.all(tagged));
    expect(results).toEqual(results.map((_, at) => Array(2_000).fill({ of: `${at}` })));
  });

  it("fails only the call whose large arguments cannot be decoded after a wait", async () => {
    const decode = () => expect.unreachable("bad cents");
    const configure = ({ actors }: ClusterSettings) => void Object.assign(actors, { types: [{ ...MONEY, decode }] });
    await using world = new StoredWorld({}, { configure });
    const { system } = await world.add();
    const post = entities(system).proxy("post", Post).get("a");
    const rows = [...Array.from({ length: 300 }, () => ({})), new Money([])];
    const outcomes = Promise.allSettled([post.keysOf(rows), post.keysOf({ a: 1 })]);
    entities(system).host("post", Post);
    expect(await world.clock.settle(outcomes)).toMatchObject([{ reason: { code: "NOT_SENDABLE" } }, { value: 1 }]);
  });

  it("gives each call its own arguments, also if the calls wait for an actor of a pool", async () => {
    await using world = await pair();
    const key = receptionKey<Post>("posts");
    const tagged = tagEach((_, tags) => world.here.pool(key).tag(tags));
    world.there.receptionist.register(key, world.there.spawn(Post));
    expect(await world.settle(tagged)).toEqual([["ada"], ["bob"]]);
  });
});

describe("in an entity with a store", () => {
  it("each repetition of a call with an idempotency key gets its own result", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    const script = world.script(() => ({ items: [] }));
    const order = () => withOptions(boxes.get("a"), { idempotencyKey: "order" }).run(script);
    const [first, second] = await world.clock.settle(Promise.all([order(), order()]));
    (first as { items: string[] }).items.push("changed");
    expect([second, await world.clock.settle(order())]).toEqual([{ items: [] }, { items: [] }]);
  });

  it("each read of a value, and of the entries of a list, gets its own copy", async () => {
    await using world = new StoredWorld();
    const { boxes } = await world.add();
    await world.run(boxes.get("a"), (storage) => {
      storage.set("post", { tags: [] });
      storage.list("posts").append({ tags: [] });
    });
    const tagAs = (name: string) =>
      world.run(boxes.get("a"), async (storage) => {
        const [entry] = await storage.list<{ tags: string[] }>("posts").slice(0, 1);
        return [storage.get<{ tags: string[] }>("post")?.tags.push(name), entry?.tags.push(name)];
      });
    expect([await tagAs("ada"), await tagAs("bob")]).toEqual(Array(2).fill([1, 1]));
  });
});
