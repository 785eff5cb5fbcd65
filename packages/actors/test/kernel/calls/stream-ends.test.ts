import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter, on } from "node:events";
import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { carry, DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";

const tenant = new AsyncLocalStorage<string>();

class Room extends DistributedActor.with("listen", "count", "deaf", "polite", "tenants", "stale", "all", "say") {
  readonly #events = new EventEmitter();
  readonly #clock: Clock;
  readonly #log: string[];

  constructor(clock: Clock, log: string[]) {
    super();
    this.#clock = clock;
    this.#log = log;
  }

  async *listen(name: string): AsyncGenerator<string> {
    const { signal } = this.context;
    try {
      yield "welcome";
      for await (const [text] of on(this.#events, "said", { signal })) yield text;
    } finally {
      await sleep(this.#clock, 10);
      this.#log.push(`${name} ended`);
    }
  }

  async *count(): AsyncGenerator<number> {
    for (let count = 1; ; count++) {
      await sleep(this.#clock, 100);
      this.#log.push(String(count));
      yield count;
    }
  }

  async *deaf(): AsyncGenerator<string> {
    yield "welcome";
    await new Promise(() => {});
  }

  async *polite(): AsyncGenerator<string> {
    const { signal } = this.context;
    yield "welcome";
    await sleep(this.#clock, 1_000_000, signal);
  }

  async *tenants(): AsyncGenerator<string | undefined> {
    yield tenant.getStore();
    await sleep(this.#clock, 100);
    yield tenant.getStore();
  }

  async *stale(cleanUpMs: number): AsyncGenerator<string> {
    yield "welcome";
    void this.context.stop();
    if (cleanUpMs > 0) await sleep(this.#clock, cleanUpMs);
    throw new Error("the row is stale");
  }

  /** Yields strings of these lengths, and something that cannot be sent for a negative one. */
  async *all(lengths: number[]): AsyncGenerator<unknown> {
    for (const length of lengths) yield length < 0 ? { close() {} } : "漢".repeat(length);
  }

  say(text: string): void {
    this.#events.emit("said", text);
  }

  protected override onStop(): void {
    this.#log.push("onStop");
  }
}

async function scene() {
  const warnings: unknown[] = [];
  const simulation = new Simulation({
    configure: (settings) => {
      settings.actors.interceptors = [carry("tenant", tenant)];
      const warn = (details: unknown) => void warnings.push(details);
      settings.logger = { debug() {}, info() {}, warn, error: warn };
    },
  });
  const { clock } = simulation;
  const [here, there] = await simulation.form(2);
  const log: string[] = [];
  const local = there.spawn({ actor: Room, name: "room" }, clock, log);
  /** Reads the first value, and lets the generator begin to wait for the second. */
  const open = async <T>(stream: AsyncIterableIterator<T, undefined>) => {
    await clock.settle(stream.next());
    await clock.advance(50);
    return stream;
  };
  const timeOf = async (work: Promise<unknown> | undefined) => {
    const begunAt = clock.now();
    return await clock.settle(Promise.resolve(work).then(() => clock.now() - begunAt));
  };
  const remote = here.resolve(Room, String(local));
  const dispose = () => simulation[Symbol.asyncDispose]();
  return { simulation, clock, here, there, log, warnings, local, remote, open, timeOf, [Symbol.asyncDispose]: dispose };
}

describe.each(["local", "remote"] as const)("a stream of a %s actor", (which) => {
  it.each([0, 20])("gives its reader the error that it throws %d ms after it has stopped its actor", async (ms) => {
    await using world = await scene();
    const stream = await world.open(world[which].stale(ms));
    await expect(world.clock.settle(stream.next())).rejects.toThrow("the row is stale");
  });

  it("delivers all values before one that cannot be sent, and the error names that one", async () => {
    await using world = await scene();
    const lengths = [20_000, 340_000, 80_000, 300_000, ...Array(100).fill(10)];
    const received: number[] = [];
    const reading = (async () => {
      for await (const value of world[which].all([...lengths, -1])) received.push(String(value).length);
    })();
    await expect(world.clock.settle(reading)).rejects.toMatchObject({
      code: "NOT_SENDABLE",
      message: expect.stringMatching(/^Value 105 of all was not sent/),
    });
    expect(received).toEqual(lengths);
  });

  it("ends its own waiting generator at a break or an abort, and no other", async () => {
    await using world = await scene();
    const { clock, log, open } = world;
    const room = world[which];
    const leaving = new AbortController();
    const streams = [room.listen("a"), withOptions(room, { signal: leaving.signal }).listen("b"), room.listen("c")];
    await clock.settle(Promise.all([...streams.map((stream) => stream.next()), room.say("early")]));
    const last = await open(room.listen("d"));
    await clock.settle(Promise.resolve(streams[0]?.return?.()));
    expect(log).toEqual(["a ended"]);
    leaving.abort();
    await clock.advance(100);
    expect(log).toEqual(["a ended", "b ended"]);
    await clock.settle(room.say("hello"));
    expect(await clock.settle(last.next())).toEqual({ done: false, value: "hello" });
  });

  it("lets a break return at once although the generator ignores its signal", async () => {
    await using world = await scene();
    const stream = await world.open(world[which].deaf());
    const waiting = stream.next();
    expect(await world.timeOf(stream.return?.())).toBeLessThanOrEqual(100);
    expect(await world.clock.settle(waiting)).toEqual({ done: true, value: undefined });
  });

  it("runs in the context in which its method was called, wherever it is read", async () => {
    await using world = await scene();
    const stream = tenant.run("acme", () => world[which].tenants());
    for (const reader of ["first", "second"]) {
      expect((await world.clock.settle(tenant.run(reader, () => stream.next()))).value).toBe("acme");
    }
  });

  it("keeps its actor from being idle until it has ended", async () => {
    await using world = await scene();
    const stream = await world.open(world[which].listen("a"));
    expect(actorsOf(world.there).cellOf("room")?.isIdle).toBe(false);
    await world.timeOf(stream.return?.());
    expect(actorsOf(world.there).cellOf("room")).toMatchObject({ isIdle: true, handled: 1 });
  });

  it("has ended before onStop, and tells its reader to open it again", async () => {
    await using world = await scene();
    const streams = [await world.open(world[which].listen("a")), await world.open(world[which].polite())];
    await world.clock.settle(world.there.stopActor(world.local));
    expect(world.log).toEqual(["a ended", "onStop"]);
    for (const stream of streams) {
      const error = { code: "ACTOR_STOPPED", message: expect.stringContaining("Open the stream again") };
      await expect(world.clock.settle(stream.next())).rejects.toMatchObject(error);
    }
    await world.clock.advance(100);
    expect(actorsOf(world.there).explain()).toMatchObject({ running: 0, deadLetters: 0 });
    expect(world.warnings).toEqual([]);
  });
});

describe("a stream", () => {
  it.each([
    ["stops", 0],
    ["stops", 5_000],
    ["leaves", 0],
    ["leaves", 5_000],
  ])("of an actor that %s loses no value to a reader that pauses for %d ms", async (how, pauseMs) => {
    await using world = await scene();
    const { clock, local, log, remote, there } = world;
    const seen: string[] = [];
    const read = async () => {
      for await (const count of remote.count()) await sleep(clock, seen.push(String(count)) && pauseMs);
    };
    const reading = read().catch((error: unknown) => error);
    await clock.advance(1_050);
    expect(await world.timeOf(how === "stops" ? there.stopActor(local) : there.shutdown())).toBeLessThan(2_000);
    await clock.advance(30_000);
    expect(await reading).toMatchObject({ code: "ACTOR_STOPPED" });
    expect(log).toEqual([...seen, "onStop"]);
    expect(world.warnings).toEqual([]);
  });

  it("that waits for an event does not slow a node that leaves", async () => {
    await using plain = await scene();
    const usualMs = await plain.timeOf(plain.there.shutdown());
    await using world = await scene();
    await world.open(world.remote.listen("a"));
    expect(await world.timeOf(world.there.shutdown())).toBeLessThan(usualMs + 1_000);
    expect(world.log).toEqual(["a ended", "onStop"]);
  });

  it("that ignores its signal delays a stop by two seconds, and is named in a warning", async () => {
    await using world = await scene();
    await world.open(world.remote.deaf());
    expect(await world.timeOf(world.there.stopActor(world.local))).toBeCloseTo(2_000, -2);
    expect(world.warnings).toMatchObject([{ actor: "room", method: "deaf" }]);
  });

  it("ends its waiting generator when its reader takes no more values", async () => {
    await using world = await scene();
    await world.open(world.remote.listen("a"));
    await world.clock.advance(61_000);
    expect(world.log).toEqual(["a ended"]);
  });

  it("ends its waiting generator when the node of its reader is down", async () => {
    await using world = await scene();
    await world.open(world.remote.listen("a"));
    world.simulation.kill(world.here);
    world.there.cluster.down(world.here.cluster.self);
    await world.clock.advance(100);
    expect(world.log).toEqual(["a ended"]);
  });
});
