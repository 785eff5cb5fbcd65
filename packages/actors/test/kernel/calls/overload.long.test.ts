import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, isSafeToRepeat, withOptions } from "../../../src/index.js";

interface Outcome {
  readonly kind: "answered" | "refused" | "unknown";
  readonly number: number;
  readonly afterMs: number;
}

const only = (kind: Outcome["kind"], outcomes: readonly Outcome[]) => outcomes.filter((each) => each.kind === kind);

describe.each(["its own node", "another node"])("an actor that is called from %s", (place) => {
  async function shop() {
    const simulation = new Simulation();
    const { clock } = simulation;
    const random = seededRandom(1);
    const begun: number[] = [];
    class Shop extends DistributedActor.with("buy", "look") {
      buy(number: number, durationMs: number): Promise<void> {
        begun.push(number);
        return new Promise((resolve) => clock.schedule(durationMs, resolve));
      }

      look(): void {}
    }
    const [owner, other] = await simulation.form(2);
    const local = owner.spawn(Shop);
    const ref = place === "its own node" ? local : other.resolve(Shop, String(local));
    let calls = 0;
    const call = async (durationMs: number, timeoutMs?: number): Promise<Outcome> => {
      const [number, at] = [calls++, clock.now()];
      const kind = await (timeoutMs ? withOptions(ref, { timeoutMs }) : ref).buy(number, durationMs).then(
        () => "answered" as const,
        (error) => (isSafeToRepeat(error) ? "refused" : "unknown"),
      );
      return { kind, number, afterMs: clock.now() - at };
    };
    /** Calls at random times. @param load 1 is what the actor can handle */
    const traffic = async (count: number, load: number, durationMs: number, timeoutMs?: number) => {
      const made: Promise<Outcome>[] = [];
      while (made.length < count) {
        made.push(call(durationMs * (0.8 + 0.4 * random()), timeoutMs));
        await clock.advance((2 * random() * durationMs) / load);
      }
      return made;
    };
    return {
      begun,
      call,
      clock,
      ref,
      traffic,
      burst: (count: number, durationMs: number, timeoutMs?: number) =>
        Array.from({ length: count }, () => call(durationMs, timeoutMs)),
      settle: (made: Promise<Outcome>[]) => clock.settle(Promise.all(made)),
      [Symbol.asyncDispose]: () => simulation[Symbol.asyncDispose](),
    };
  }

  it.each([
    [3, 50, 5_000],
    [3, 10, 300],
    [3, 2_000, 5_000],
    [1.3, 200, 5_000],
    [10, 1_000, 30_000],
  ])(
    "answers at its capacity under %d times its load, with calls of %d ms in %d",
    async (load, durationMs, timeoutMs) => {
      await using world = await shop();
      await world.traffic(600, load, durationMs, timeoutMs);
      const outcomes = await world.settle(await world.traffic(600, load, durationMs, timeoutMs));
      const refused = only("refused", outcomes);
      expect(only("answered", outcomes).length).toBeGreaterThan((0.85 * 600) / load);
      expect(only("unknown", outcomes).length).toBeLessThan(6);
      expect(refused.filter(({ afterMs }) => afterMs < 50).length).toBeGreaterThan(0.8 * refused.length);
      expect(refused.filter(({ number }) => world.begun.includes(number))).toEqual([]);
      expect(world.begun).toEqual(world.begun.toSorted((a, b) => a - b));
    },
  );

  it("refuses the part of a burst that does not fit, and nothing of the next burst that fits", async () => {
    await using world = await shop();
    const outcomes = await world.settle(world.burst(300, 50));
    expect(only("answered", outcomes).length).toBeGreaterThan(90);
    expect(only("unknown", outcomes)).toEqual([]);
    expect(only("answered", await world.settle(world.burst(99, 50)))).toHaveLength(99);
  });

  it("answers a burst whose timeouts are above the default", async () => {
    await using world = await shop();
    expect(only("answered", await world.settle(world.burst(300, 50, 16_000)))).toHaveLength(300);
  });

  it("answers a burst whose first calls are slow", async () => {
    await using world = await shop();
    const outcomes = await world.settle([...world.burst(20, 200), ...world.burst(500, 1)]);
    expect(only("answered", outcomes)).toHaveLength(520);
  });

  it("answers the calls of a quick method that have waited for those of a slow one", async () => {
    await using world = await shop();
    world.burst(8, 600);
    expect(await world.clock.settle(Promise.all(Array.from({ length: 100 }, () => world.ref.look())))).toHaveLength(
      100,
    );
  });

  it.each([4_500, 7_000])("refuses nothing because of one call of %d ms among quick ones", async (slowMs) => {
    await using world = await shop();
    const made = [...world.burst(20, 20), world.call(slowMs), ...(await world.traffic(500, 0.7, 20))];
    expect(only("refused", await world.settle(made))).toEqual([]);
  });

  it("answers again after a time in which each call took longer than its timeout", async () => {
    await using world = await shop();
    // The actor always has a next call, until it has measured enough calls to refuse one.
    const made = [world.call(1_500, 1_000)];
    for (let atMs = 0; atMs <= 6_000; atMs += 100) {
      if (atMs % 1_500 === 1_000) made.push(world.call(1_500, 1_000));
      await world.clock.advance(100);
    }
    expect(only("refused", await world.settle(made))).toHaveLength(1);
    const bursts: Outcome[] = [];
    for (let round = 0; round < 20; round++) {
      bursts.push(...(await world.settle(world.burst(3, 10, 1_000))));
      await world.clock.advance(200);
    }
    expect(only("answered", bursts)).toHaveLength(60);
  });

  it("accepts calls with a longer timeout while it refuses others", async () => {
    await using world = await shop();
    await world.traffic(200, 3, 50, 1_000);
    expect(only("answered", await world.settle(world.burst(80, 50)))).toHaveLength(80);
  });
});
