import { errorType } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { diagnosedWorld, LAYOUTS } from "../../support/diagnosed-world.js";

class Declined extends TypeError {}

function buggyLine(): never {
  throw new TypeError("fetch failed", { cause: Object.assign(new Error("connect"), { code: "ECONNREFUSED" }) });
}

async function callingLine(call: () => Promise<unknown>): Promise<void> {
  await call();
}

const BUG = { stack: expect.arrayContaining([expect.stringContaining("buggyLine")]) };
const CAUSE = { message: "connect", code: "ECONNREFUSED" };

describe.each(LAYOUTS)("with %s", (layout) => {
  it.each([
    ["actor", { actor: "a" }],
    ["entity", { type: "box", key: "ada" }],
    ["singleton", { actor: "the singleton single" }],
    ["pool", { actor: "a" }],
  ] as const)("a bug in a call (%s) is logged once, and each caller gets the cause and its line", async (kind, who) => {
    await using world = await diagnosedWorld(layout);
    for (let calls = 0; calls < 2; calls++) {
      const error = await world.failure(callingLine(() => world.call(world.refs[kind], buggyLine)));
      expect(error.cause).toMatchObject(CAUSE);
      expect(error.stack).toContain("callingLine");
    }
    expect(world.logged).toMatchObject([{ ...BUG, ...who, method: "run" }]);
  });

  it("a bug in a stream is logged, and the reader gets the cause and its line", async () => {
    await using world = await diagnosedWorld(layout);
    world.script(buggyLine);
    const error = await world.failure(callingLine(() => world.refs.actor.follow().next()));
    expect(error.cause).toMatchObject(CAUSE);
    expect(error.stack).toContain("callingLine");
    expect(world.logged).toMatchObject([{ ...BUG, actor: "a", method: "follow" }]);
  });

  it("a bug in the receiver of a send is logged", async () => {
    await using world = await diagnosedWorld(layout);
    await world.run(world.refs.entity, (storage) => storage.send(world.boxes.get("bob")).run(world.script(buggyLine)));
    await world.clock.advance(1_000);
    expect(world.logged).toContainEqual(expect.objectContaining({ ...BUG, key: "bob", method: "run" }));
  });

  it("a timeout behind an interceptor has the caller's line", async () => {
    await using world = await diagnosedWorld(layout, { interceptors: [{ call: (_, next) => next() }] });
    const slow = world.script((_, { clock }) => new Promise<void>((end) => clock.schedule(6_000, end)));
    const error = await world.failure(callingLine(() => world.refs.actor.run(slow)));
    expect(error).toMatchObject({ code: "TIMED_OUT", stack: expect.stringContaining("callingLine") });
    await world.clock.advance(2_000);
  });
});

describe("between two nodes", () => {
  it("a bug that goes on is logged once a minute, with the number of repetitions", async () => {
    await using world = await diagnosedWorld("two nodes");
    for (const pauseMs of [0, 0, 60_000, 0]) {
      await world.run(world.refs.actor, buggyLine);
      await world.clock.advance(pauseMs);
    }
    expect(world.logged.map(({ repeated }) => repeated)).toEqual([undefined, 2]);
  });

  it("errors that a program throws on purpose keep their causes, and give no warning", async () => {
    await using world = await diagnosedWorld("two nodes", { types: [errorType(Declined), errorType(RangeError)] });
    for (const Class of [Declined, RangeError]) {
      const decline = () => Promise.reject(new Class("no", { cause: "sold out" }));
      const error = await world.failure(world.call(world.refs.actor, decline));
      expect(error).toBeInstanceOf(Class);
      expect(error.cause).toMatchObject({ message: "sold out" });
    }
    expect(world.logged).toEqual([]);
  });

  it("the error of a library is logged with its line, unless the error says that it is expected", async () => {
    await using world = await diagnosedWorld("two nodes");
    for (const fields of [{ expected: true }, { status: 404 }, { code: "23505" }]) {
      await world.run(world.refs.entity, function buggyLine() {
        throw Object.assign(new Error("no"), fields);
      });
    }
    expect(world.logged).toMatchObject([{ ...BUG, key: "ada", err: { code: "23505" } }]);
  });

  it("the logged stack of an entity names the class of the program", async () => {
    await using world = await diagnosedWorld("two nodes");
    await world.run(world.refs.entity, buggyLine);
    expect(String(world.logged[0]?.stack)).toContain("at Box.run");
  });

  it("causes are bounded, end at a cycle, and have neither credentials nor stacks", async () => {
    await using world = await diagnosedWorld("two nodes");
    const stacksOf = ({ cause }: Error): unknown[] => (cause instanceof Error ? [cause.stack, ...stacksOf(cause)] : []);
    const sent = async (cause: Error) =>
      stacksOf(await world.failure(world.call(world.refs.actor, () => Promise.reject(new Error("no", { cause })))));
    const circle = new Error("postgres://ada:hunter2@db");
    circle.cause = circle;
    expect(await sent(circle)).toEqual(["Error: postgres://…@db"]);
    const long = Array.from({ length: 9 }).reduce<Error>((cause) => new Error("x".repeat(9_000), { cause }), circle);
    expect(await sent(long)).toEqual(Array(5).fill(`Error: ${"x".repeat(2_000)}`));
  });
});

it("the warning for an error of the program's own class says that callers do not catch that class", async () => {
  class OutOfStock extends Error {}
  await using world = await diagnosedWorld("one node");
  await world.failure(world.call(world.refs.entity, () => Promise.reject(new OutOfStock())));
  expect(world.logged).toMatchObject([{ message: expect.stringMatching(/expected: true.* errorType\(OutOfStock\)/) }]);
});
