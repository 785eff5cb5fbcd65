import { timeoutDowning } from "@rollcall/cluster";
import { sleep } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, withOptions } from "../../../src/index.js";

class Feed extends DistributedActor.with("count", "wait", "fail", "big", "ended", "hang", "aborts", "generator") {
  made = 0;
  finished = 0;
  aborted = 0;

  async *count(upTo: number): AsyncGenerator<number> {
    try {
      for (let at = 1; at <= upTo; at++) {
        this.made = at;
        yield at;
      }
    } finally {
      this.finished++;
    }
  }

  async *wait(): AsyncGenerator<string> {
    try {
      yield "first";
      await new Promise(() => {});
    } finally {
      this.finished++;
    }
  }

  async *fail(): AsyncGenerator<string> {
    yield "before";
    throw new Error("the feed is broken");
  }

  async *big(): AsyncGenerator<string> {
    for (;;) {
      this.made++;
      yield "x".repeat(10_000);
    }
  }

  ended(): { readonly made: number; readonly finished: number } {
    return { made: this.made, finished: this.finished };
  }

  hang(): Promise<void> {
    const { signal } = this.context;
    return new Promise((_, reject) => {
      signal.addEventListener("abort", () => {
        this.aborted++;
        reject(signal.reason);
      });
    });
  }

  aborts(): number {
    return this.aborted;
  }

  generator(): AsyncGenerator<number> {
    return this.count(1);
  }
}

async function scene() {
  const simulation = new Simulation();
  const [here, there] = await simulation.form(2);
  const local = there.spawn(Feed);
  return { simulation, here, there, local, feed: here.resolve(Feed, String(local)) };
}

async function read<T>(values: AsyncIterable<T>, most = Number.POSITIVE_INFINITY): Promise<T[]> {
  const all: T[] = [];
  for await (const value of values) if (all.push(value) === most) break;
  return all;
}

describe("a method that is a generator", () => {
  it.each(["local", "feed"] as const)("yields all values in order to a reader of the %s reference", async (which) => {
    const world = await scene();
    await using simulation = world.simulation;
    const expected = Array.from({ length: 20_000 }, (_, at) => at + 1);
    expect(await simulation.clock.settle(read(world[which].count(20_000)))).toEqual(expected);
    expect(await simulation.clock.settle(world.feed.ended())).toMatchObject({ finished: 1 });
  });

  it("continues for a reader that takes minutes for the values that have arrived", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    let last = 0;
    const slowly = async () => {
      for await (last of feed.count(40_000)) if (last % 1_000 === 0) await sleep(simulation.clock, 5_000);
    };
    await Promise.all([slowly(), simulation.clock.advance(210_000)]);
    expect(last).toBe(40_000);
  });

  it("runs its finally after the reader's break", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    expect(await simulation.clock.settle(read(feed.count(1_000_000), 3))).toEqual([1, 2, 3]);
    expect(await simulation.clock.settle(feed.ended())).toMatchObject({ finished: 1 });
  });

  it("produces no more than a slow reader has room for", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    const values = feed.big()[Symbol.asyncIterator]();
    await simulation.clock.settle(values.next());
    await simulation.clock.advance(60_000);
    const { made } = await simulation.clock.settle(feed.ended());
    expect(made).toBeLessThan(40);
    await simulation.clock.settle(values.return?.() as Promise<unknown>);
  });

  it("passes an error on after the values before it", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    const seen: string[] = [];
    const reading = async () => {
      for await (const value of feed.fail()) seen.push(value);
    };
    await expect(simulation.clock.settle(reading())).rejects.toThrow("the feed is broken");
    expect(seen).toEqual(["before"]);
  });

  it("stays open while it has nothing to yield, and ends when the reader's signal aborts", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    const giveUp = new AbortController();
    const reading = read(withOptions(feed, { signal: giveUp.signal }).wait());
    reading.catch(() => {});
    await simulation.clock.advance(300_000);
    expect(await simulation.clock.settle(feed.ended())).toMatchObject({ finished: 0 });
    giveUp.abort(new Error("enough"));
    await expect(simulation.clock.settle(reading)).rejects.toThrow("enough");
  });

  it("ends for the reader with an error when its node goes down, or its actor stops", async () => {
    const { feed, here, local, simulation, there } = await scene();
    await using _ = simulation;
    const stopped = read(feed.wait());
    stopped.catch(() => {});
    await simulation.clock.advance(100);
    await simulation.clock.settle(there.stopActor(local));
    await expect(simulation.clock.settle(stopped)).rejects.toMatchObject({ code: "ACTOR_STOPPED" });
    const lost = read(here.resolve(Feed, String(there.spawn(Feed))).wait());
    lost.catch(() => {});
    await simulation.clock.advance(100);
    simulation.kill(there);
    here.cluster.down(there.cluster.self);
    await expect(simulation.clock.settle(lost)).rejects.toMatchObject({ code: "NODE_DOWN" });
  });

  it("has to be a generator itself", async () => {
    const { feed, simulation } = await scene();
    await using _ = simulation;
    await expect(simulation.clock.settle(Promise.resolve(feed.generator()))).rejects.toThrow(
      "write async *generator()",
    );
  });
});

describe("the signal of a call", () => {
  it.each(["local", "feed"] as const)("aborts when the caller of the %s reference gives up", async (which) => {
    const world = await scene();
    await using simulation = world.simulation;
    const giveUp = new AbortController();
    const call = withOptions(world[which], { signal: giveUp.signal }).hang();
    call.catch(() => {});
    await simulation.clock.advance(100);
    giveUp.abort(new Error("enough"));
    await expect(simulation.clock.settle(call)).rejects.toThrow("enough");
    expect(await simulation.clock.settle(world.feed.aborts())).toBe(1);
  });

  it("aborts when the caller's node is down", async () => {
    const { feed, here, local, simulation, there } = await scene();
    await using _ = simulation;
    feed.hang().catch(() => {});
    await simulation.clock.advance(100);
    simulation.kill(here);
    there.cluster.down(here.cluster.self);
    await simulation.clock.advance(100);
    expect(await simulation.clock.settle(local.aborts())).toBe(1);
  });
});

describe("a stream of a singleton that moves", () => {
  it("is opened again at the next instance if its generator had not begun", async () => {
    let onCalled = () => {};
    class Single extends DistributedActor.with("hosts") {
      async *hosts(): AsyncGenerator<string> {
        yield this.context.id.node.host;
      }
    }
    await using world = new Simulation({
      latencyMs: [20, 20],
      configure: (settings) => {
        // With this strategy, the move begins at once, without a round trip to the other members.
        settings.downing = timeoutDowning();
        settings.actors.interceptors = [{ name: "observer", handle: (_, next) => next().finally(onCalled) }];
      },
    });
    const [a, b] = await world.form(2);
    let chosen = a;
    const allocation = { name: "chosen", choose: () => chosen.cluster.self };
    const [, single] = [a, b].map(({ singleton }) =>
      singleton.host("single", { actor: Single, allocation, waitForStreamsMs: 0 }),
    );
    await world.clock.advance(1_000);
    // Between the call that opens the stream and the first read.
    onCalled = () => {
      if (chosen === b) return;
      chosen = b;
      void a.shutdown();
    };
    const first = single?.hosts()[Symbol.asyncIterator]().next() as Promise<unknown>;
    expect(await world.clock.settle(first)).toEqual({ done: false, value: b.cluster.self.host });
  });

  it("is not opened again if its generator fails because another actor is unknown", async () => {
    await using world = new Simulation();
    const [a] = await world.form(2);
    let runs = 0;
    class Relay extends DistributedActor.with("relay") {
      async *relay(): AsyncGenerator<unknown> {
        runs++;
        yield await a.resolve(Feed, { node: a.cluster.self, name: "missing" }).ended();
      }
    }
    const first = a.singleton.host("relay", Relay).relay()[Symbol.asyncIterator]().next();
    await expect(world.clock.settle(first)).rejects.toMatchObject({ remote: { code: "UNKNOWN_ACTOR" } });
    expect(runs).toBe(1);
  });
});
