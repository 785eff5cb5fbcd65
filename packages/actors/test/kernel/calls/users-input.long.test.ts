import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, it } from "vitest";
import { type ActorError, type CallInterceptor, carry, DistributedActor } from "../../../src/index.js";
import { Greeter } from "../../support/greeter.js";
import { nested } from "../../support/nested.js";
import { pair } from "../../support/pair.js";

const codeOf = (error: unknown) => (error as ActorError).code;

describe("a large text in the arguments of local calls", () => {
  const TEXT = "x".repeat(100_000);
  const HIDDEN: [string, unknown][] = [
    ["inside 32 lists", nested(32, TEXT)],
    ["inside 250 lists", nested(250, TEXT)],
    ["after 10,000 numbers", [...Array(10_000).fill(0), TEXT.repeat(2)]],
    ["in the last of 5,000 fields", { ...Array(5_000).fill({}), last: { TEXT } }],
  ];

  it.each(HIDDEN)("counts against maxWaitingCallBytes %s", async (_, body) => {
    await using world = await pair(({ actors }) => {
      Object.assign(actors, { maxWaitingCallBytes: 2_000_000 });
    });
    const held = world.local.hold("a");
    await world.simulation.clock.advance(1);
    const calls = Array.from({ length: 50 }, () => world.local.echo(body).then(() => "accepted", codeOf));
    await world.simulation.clock.advance(1);
    world.actor.release();
    const [, ...outcomes] = await world.settle(Promise.all([held, ...calls]));
    expect(new Set(outcomes)).toEqual(new Set(["accepted", "MAILBOX_FULL"]));
    expect(outcomes.lastIndexOf("accepted")).toBeLessThan(8);
  });

  it("counts against maxMessageBytes inside 40 lists, as it does on another node", async () => {
    await using world = await pair(({ actors }) => {
      Object.assign(actors, { maxMessageBytes: 50_000 });
    });
    for (const greeter of [world.local, world.remote])
      expect(await world.failure(greeter.echo(nested(40, TEXT)))).toMatchObject({ code: "TOO_LARGE" });
  });
});

describe("a stream", () => {
  class Lines extends DistributedActor.with("depths") {
    async *depths(...levels: number[]): AsyncGenerator<unknown> {
      for (const each of levels) yield nested(each);
    }
  }

  it("delivers values of maxDepth, also before a value that is too deep", async () => {
    await using world = await pair();
    const lines = world.here.resolve(Lines, String(world.there.spawn(Lines)));
    const read: unknown[] = [];
    const readAll = async () => {
      for await (const value of lines.depths(1, 256, 2, 300)) read.push(value);
    };
    expect(await world.failure(readAll())).toMatchObject({ code: "UNDECODABLE" });
    expect(read).toEqual([nested(1), nested(256), nested(2)]);
  });

  it("opens although a spawned actor has the name that it would get", async () => {
    await using world = await pair();
    world.there.spawn({ actor: Greeter, name: "StreamSource-1:Lines.depths" });
    const first = world.there.spawn(Lines).depths(1)[Symbol.asyncIterator]().next();
    expect(await world.settle(first)).toMatchObject({ value: nested(1) });
  });
});

describe("the context of a call", () => {
  const user = new AsyncLocalStorage<string>();
  class Who extends DistributedActor.with("asks") {
    asks(): string | undefined {
      return user.getStore();
    }
  }
  async function ask(interceptor: CallInterceptor, name: string): Promise<unknown> {
    await using world = await pair(({ actors }) => {
      actors.interceptors = [interceptor];
    });
    const who = world.here.resolve(Who, String(world.there.spawn(Who)));
    return await world.settle(user.run(name, () => who.asks()).catch(codeOf));
  }

  it("carries a text with a lone surrogate to another node", async () => {
    expect(await ask(carry("user", user), "ada\ud83d")).toBe("ada\ud83d");
  });

  it("refuses a name that would arrive as another one", async () => {
    expect(await ask(carry("user\ud83d", user), "ada")).toBe("INVALID_OPTION");
  });
});

it("an error keeps its fields if one is called constructor, or has a lone surrogate", async () => {
  const fields = { constructor: null, toJSON: 1, user: "ada\ud83d" };
  class Form extends DistributedActor.with("submit") {
    submit(): never {
      throw Object.assign(new Error("refused"), fields);
    }
  }
  await using world = await pair();
  const form = world.here.resolve(Form, String(world.there.spawn(Form)));
  const { remote } = (await world.failure(form.submit())) as ActorError;
  expect(Object.entries(remote?.fields ?? {})).toEqual(Object.entries(fields));
});

it("a value that fits into a message still fits after another caller has filled the table of shapes", async () => {
  await using world = await pair(({ actors }) => {
    actors.maxMessageBytes = 100_000;
  });
  await world.settle(world.remote.echo(Object.fromEntries(Array.from({ length: 7_000 }, (_, at) => [`k${at}`, 0]))));
  const rows = Array.from({ length: 8_000 }, (_, at) => ({ [`a-rather-long-name-${at % 500}`]: 1 }));
  expect(await world.settle(world.remote.echo(rows))).toEqual(rows);
});

describe("tiny objects in the arguments of remote calls", () => {
  // Only the first is small and plain enough for the decoder that counts objects itself.
  it.each([
    ["a plain value", null],
    ["a value with a date", new Date(0)],
  ])("count against maxWaitingCallBytes in %s", async (_, last) => {
    await using world = await pair(({ actors }) => {
      actors.maxWaitingCallBytes = 2_000_000;
    });
    const body = [...Array.from({ length: 1_000 }, (_, index) => (index % 2 === 0 ? [] : { a: 1 })), last];
    // That decoder takes over once it knows the shapes.
    await world.settle(Promise.all(Array.from({ length: 500 }, () => world.remote.echo({ a: 1 }))));
    const held = world.remote.hold("a");
    await world.simulation.clock.advance(100);
    const calls = Array.from({ length: 100 }, () => world.remote.echo(body).then(() => "accepted", codeOf));
    await world.simulation.clock.advance(100);
    world.actor.release();
    const [, ...outcomes] = await world.settle(Promise.all([held, ...calls]));
    // One actor may fill three eighths of the limit, and each of the objects counts 16 bytes.
    expect(outcomes.filter((outcome) => outcome === "accepted")).toHaveLength(47);
  });
});
