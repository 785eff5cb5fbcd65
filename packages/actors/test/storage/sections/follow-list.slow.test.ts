import { DistributedActor, followList, replaceEntry, withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import type { Store } from "@rollcall/core/store";
import { entities, type Placement } from "@rollcall/entities";
import { expect, it } from "vitest";
import { type AnyActorRef, targetOf } from "../../../src/kernel/definition/reference.js";
import { StreamReader } from "../../../src/kernel/definition/stream-reader.js";
import { StoredWorld } from "../../support/stored-world.js";

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, at) => from + at);
const pairs = (from: number, to: number) => range(from, to).map((at) => [at, at]);
const placement: Placement = { name: "newest", choose: (_, nodes) => nodes.at(-1) as (typeof nodes)[0] };

class Log extends DistributedActor.with(
  "add",
  "addAndThrow",
  "trim",
  "delete",
  "redact",
  "host",
  "outside",
  "events",
  "recent",
  "shaped",
  "ends",
  "ifEmpty",
  "twice",
) {
  readonly #seen: { made: number };

  constructor(_key: string, seen: { made: number }) {
    super();
    this.#seen = seen;
  }

  get #list() {
    return this.context.storage.list<number>("events");
  }

  add(count: number): void {
    this.#list.append(...range(this.#list.end, this.#list.end + count));
  }

  async addAndThrow(): Promise<void> {
    this.#list.append(-1);
    await sleep(this.context.clock, 2_000);
    throw new Error("undone");
  }

  trim(keep: number, added = 0): void {
    this.add(added);
    this.#list.trim(keep);
  }

  delete(): void {
    this.#list.delete();
    this.add(20);
  }

  redact(position: number): void {
    replaceEntry(this.#list, position, -1);
  }

  host(): string {
    return this.context.id.node.host;
  }

  async outside(): Promise<void> {
    await followList(this.#list).next();
  }

  async *events(from?: number) {
    yield* followList(this.#list, from);
  }

  async *recent(count: number) {
    await sleep(this.context.clock, 1);
    yield* followList(this.#list, this.#list.end - count);
  }

  /** Each value fills half a part, so a part ends in the middle of an entry. */
  async *shaped() {
    yield "hello";
    for await (const [, entry] of followList(this.#list)) {
      this.#seen.made++;
      if (entry % 2 === 0) for (const letter of "abcde") yield `${entry}${letter}`.padEnd(50_000);
    }
  }

  async *ends() {
    for await (const _ of followList(this.#list)) {
      await sleep(this.context.clock, 1_500);
      yield this.#list.end;
    }
  }

  async *ifEmpty() {
    if (this.#list.end === 0) yield* this.events();
  }

  async *twice() {
    for await (const _ of this.events()) yield* this.events();
  }
}

function collect<Value>(stream: AsyncIterable<Value>) {
  const reader: { values: Value[]; error?: unknown } = { values: [] };
  (async () => {
    for await (const value of stream) reader.values.push(value);
  })().catch((error: unknown) => Object.assign(reader, { error }));
  return reader;
}

/** The reader's node owns the key until another host joins. */
async function setUp() {
  const world = new StoredWorld();
  const seen = { made: 0, pages: 0, isDown: false };
  const watch = (store: Store) =>
    new Proxy(store, {
      get(target, name) {
        const member = Reflect.get(target, name);
        if (typeof member !== "function") return member;
        return (...args: unknown[]) => {
          seen.pages += JSON.stringify(args[0])?.match(/~pages/g)?.length ?? 0;
          return seen.isDown ? Promise.reject(new Error("down")) : member.apply(target, args);
        };
      },
    });
  async function addHost() {
    const [first] = world.running;
    const system = await world.start();
    if (first !== undefined) await world.join([system], first);
    const logs = entities(system).host("log", { actor: Log, store: watch(world.storeOf(system)), placement }, seen);
    await world.clock.advance(3_000);
    return { logs, system };
  }
  async function step(call?: Promise<unknown>, ms = 1_000) {
    await world.outcome(call ?? Promise.resolve());
    await world.clock.advance(ms);
  }
  const { logs, system } = await addHost();
  return Object.assign(world, { addHost, log: logs.get("a"), logs, seen, step, system });
}

it("a reader gets each entry once through moves, a crash and a leave, and holds no move back", async () => {
  await using world = await setUp();
  const { addHost, log, step } = world;
  await step(log.add(200));
  const readers = [log.events(), log.recent(50), log.recent(0)].map(collect);
  await step();
  const second = await addHost();
  expect(await world.outcome(log.host())).toBe(second.system.cluster.self.host);
  const third = await addHost();
  world.crash(third.system);
  await step(withOptions(log, { timeoutMs: 90_000, idempotencyKey: "1" }).add(100), 5_000);
  await step(Promise.all([second.system.shutdown(), log.add(100)]), 5_000);
  expect(readers).toEqual([0, 150, 200].map((from) => ({ values: pairs(from, 400) })));
  await step(world.system.shutdown(), 5_000);
  expect(readers[0]?.error).toMatchObject({ code: "SHUT_DOWN" });
});

it.each(["its own", "another"])(
  "a reader sees nothing unconfirmed of an entity on %s node, and outlasts an outage",
  async (node) => {
    await using world = await setUp();
    const { log, seen, step } = world;
    if (node === "another") await world.addHost();
    const [reader, ends] = [collect(log.events()), collect(log.ends())];
    await step(log.add(1));
    await step(log.addAndThrow(), 5_000);
    seen.isDown = true;
    await step(log.add(5), 120_000);
    expect([reader, ends]).toEqual([{ values: pairs(0, 1) }, { values: [1] }]);
    seen.isDown = false;
    await step(undefined, 30_000);
    await step(log.add(2), 5_000);
    expect(reader).toEqual({ values: pairs(0, 3) });
  },
);

it("a generator that maps and filters waits for a slow reader, and resumes in the middle of an entry", async () => {
  await using world = await setUp();
  const { log, seen, step } = world;
  await step(log.add(8));
  const stream = log.shaped()[Symbol.asyncIterator]();
  const first = await world.clock.settle(Promise.all([stream.next(), stream.next()]));
  await step();
  expect(seen.made).toBe(1);
  await world.addHost();
  const rest = collect({ [Symbol.asyncIterator]: () => stream });
  await step();
  const values = [...first.map(({ value }) => `${value}`), ...rest.values].map((value) => value.trim());
  expect(values).toEqual(["hello", ...[0, 2, 4, 6].flatMap((entry) => [..."abcde"].map((letter) => entry + letter))]);
});

it("a reader keeps up with a list that always has a commit under way", async () => {
  await using world = await setUp();
  const reader = collect(world.log.events());
  await world.step();
  for (const _ of range(0, 200)) {
    void world.log.add(10);
    await world.clock.advance(1);
  }
  expect(reader.values.length).toBeGreaterThan(1_500);
  await world.step();
  expect(reader).toEqual({ values: pairs(0, 2_000) });
});

it("a reader that needs a page during an outage waits for the store", async () => {
  await using world = await setUp();
  const { log, seen, step } = world;
  await step(log.add(200));
  seen.isDown = true;
  const reader = collect(log.events());
  await step(undefined, 60_000);
  expect(reader).toEqual({ values: [] });
  seen.isDown = false;
  await step(undefined, 30_000);
  expect(reader).toEqual({ values: pairs(0, 200) });
});

it("1,000 readers load no more pages than one, and their signals end their streams", async () => {
  await using world = await setUp();
  const { log, logs, seen, step } = world;
  await step(log.add(130));
  async function costOf(count: number, end: number) {
    seen.pages = 0;
    const controllers = range(0, count).map(() => new AbortController());
    const readers = controllers.map(({ signal }) => collect(withOptions(log, { signal }).events(60)));
    await step();
    await step(log.add(1));
    expect(new Set(readers.map(({ values }) => values.length))).toEqual(new Set([end - 60]));
    for (const controller of controllers) controller.abort();
    await step();
    return seen.pages;
  }
  expect([await costOf(1, 131), await costOf(1_000, 132)]).toEqual([2, 2]);
  expect(JSON.stringify(await world.outcome(logs.inspect("a")))).toContain('"openStreams":0');
});

it("a reader that leaves during an outage does not open its stream again", async () => {
  await using world = await setUp();
  const { log, logs, seen, step } = world;
  const stream = log.events()[Symbol.asyncIterator]();
  const next = stream.next();
  await step();
  seen.isDown = true;
  await step(log.add(1), 60_000);
  await step(stream.return?.());
  seen.isDown = false;
  await step(undefined, 30_000);
  await step(log.add(1));
  expect(await next).toMatchObject({ done: true });
  expect(JSON.stringify(await world.outcome(logs.inspect("a")))).toContain('"openStreams":0');
});

it.each([
  ["trim", "was trimmed to 15 while a reader was at 10"],
  ["delete", "was deleted"],
  ["erase", "was deleted"],
] as const)("a reader is told if %s takes entries from it", async (how, message) => {
  await using world = await setUp();
  const { log, logs, step } = world;
  await world.addHost();
  await step(log.trim(5, 10));
  const reader = collect(log.events(0));
  await step();
  await step(log.trim(0));
  await step({ trim: () => log.trim(5, 10), delete: () => log.delete(), erase: () => logs.erase("a") }[how](), 5_000);
  const error = { code: "INVALID_ARGUMENTS", message: expect.stringContaining(message) };
  expect(reader).toMatchObject({ values: pairs(5, 10), error });
});

it("a new reader gets a replaced entry, although another reader has loaded its old page", async () => {
  await using world = await setUp();
  const { log, step } = world;
  await step(log.add(200));
  collect(log.events());
  await step();
  await step(log.redact(3));
  const reader = collect(log.events(3));
  await step();
  expect(reader.values[0]).toEqual([3, -1]);
});

it("wrong uses of followList are refused", async () => {
  await using world = await setUp();
  const { log, step } = world;
  const readers = [log.events(5), log.events(Number.NaN), log.twice(), log.ifEmpty()].map(collect);
  await step();
  await step(log.add(1));
  await world.addHost();
  expect(readers.map(({ error }) => `${error}`)).toEqual(
    ["from 5", "from NaN", "twice", "cannot resume"].map((part) => expect.stringContaining(part)),
  );
  expect(await world.outcome(log.outside())).toBe("INVALID_ACTOR");
});

it("a reader that sends no cursor has an ordinary stream", async () => {
  await using world = await setUp();
  const { log, step, system } = world;
  const open = async () => targetOf((await targetOf(log as never).call("events", [], undefined)) as AnyActorRef);
  const reader = collect(new StreamReader("events", open, undefined));
  await step(log.add(3));
  await world.addHost();
  expect(await world.outcome(log.host())).toBe(system.cluster.self.host);
  await step(undefined, 70_000);
  expect(reader).toMatchObject({ values: pairs(0, 3), error: { code: "ACTOR_STOPPED" } });
});
