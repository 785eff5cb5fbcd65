import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";

const NEVER = Number.POSITIVE_INFINITY;
const PATIENT = { timeoutMs: 60_000 };

/** Two nodes, of which the first one leaves, and a counter whose calls and hooks take the time that a test chooses. */
async function twoNodes() {
  const problems: object[] = [];
  const record = (details: object) => void problems.push(details);
  const simulation = new Simulation({
    configure: (settings) => {
      settings.logger = { debug() {}, info() {}, warn: record, error: record };
    },
  });
  const [leaving, staying] = await simulation.form(2);
  const { clock } = simulation;
  const take = (ms: number) => (ms === NEVER ? new Promise<void>(() => {}) : sleep(clock, ms));
  const totals = { begun: 0 };
  class Counter extends DistributedActor.with("next", "passivateIn") {
    #count = 0;
    #passivateMs = 0;

    async next(ms = 0): Promise<number> {
      totals.begun++;
      if (ms > 0) await take(ms);
      return ++this.#count;
    }

    passivateIn(ms: number): void {
      this.#passivateMs = ms;
    }

    onActivate(count = 0): void {
      this.#count = count;
    }

    async onPassivate(): Promise<number> {
      if (this.#passivateMs > 0) await take(this.#passivateMs);
      return this.#count;
    }
  }
  /** @returns how long it took, in milliseconds */
  const leave = async () => {
    await clock.advance(10);
    const before = clock.now();
    await clock.settle(leaving.shutdown());
    return clock.now() - before;
  };
  const singleton = (name: string) => {
    leaving.singleton.host(name, Counter);
    return withOptions(staying.singleton.host(name, Counter), PATIENT);
  };
  const plain = (reentrant = false) =>
    withOptions(staying.resolve(Counter, String(leaving.spawn({ actor: Counter, reentrant }))), PATIENT);
  return {
    ...{ Counter, clock, leave, leaving, plain, problems, singleton, staying, totals },
    [Symbol.asyncDispose]: () => simulation[Symbol.asyncDispose](),
  };
}

/** The results of calls, and the codes of those that fail. */
const outcomesOf = (calls: readonly Promise<number>[]) =>
  Promise.all(calls.map((call) => call.catch(({ code }: { code: string }) => code)));

describe("a node whose actors need longer than a step of leaving", () => {
  it("refuses the calls that its actors have not begun with SHUT_DOWN, and answers all others", async () => {
    await using world = await twoNodes();
    const counter = world.plain();
    const calls = outcomesOf(Array.from({ length: 100 }, () => counter.next(70)));
    expect(await world.leave()).toBeLessThan(2_500);
    const { begun } = world.totals;
    expect(begun).toBeGreaterThan(20);
    const expected = Array.from({ length: 100 }, (_, at) => (at < begun ? at + 1 : "SHUT_DOWN"));
    expect(await world.clock.settle(calls)).toEqual(expected);
  });

  it("fails only the calls that hang with NODE_DOWN, and logs their method", async () => {
    await using world = await twoNodes();
    const [one, reentrant] = [world.plain(), world.plain(true)];
    const calls = [one.next(NEVER), one.next(), reentrant.next(NEVER), reentrant.next(NEVER), reentrant.next(50)];
    const outcomes = outcomesOf(calls);
    expect(await world.leave()).toBeLessThan(4_500);
    expect(await world.clock.settle(outcomes)).toEqual(["NODE_DOWN", "SHUT_DOWN", "NODE_DOWN", "NODE_DOWN", 1]);
    expect(world.problems).toMatchObject([{ waitedFor: "next" }, { waitedFor: "next" }]);
  });

  it("waits for a slow call and a slow onPassivate of a singleton, and hands the state over", async () => {
    await using world = await twoNodes();
    const counter = world.singleton("counter");
    await world.clock.settle(counter.passivateIn(3_500));
    const calls = outcomesOf([counter.next(4_500), counter.next()]);
    await world.leave();
    expect(await world.clock.settle(calls)).toEqual([1, 2]);
    expect(world.problems).toEqual([]);
  });

  it("gives up a singleton whose onPassivate hangs, and still hands over the others and drains its actors", async () => {
    await using world = await twoNodes();
    const { Counter, clock, leaving, staying } = world;
    const [stuck, plain] = [world.singleton("stuck"), world.plain()];
    await clock.settle(Promise.all([stuck.passivateIn(NEVER), leaving.singleton.host("sound", Counter).next()]));
    const call = plain.next(11_000);
    expect(await world.leave()).toBeLessThan(11_500);
    expect(await clock.settle(call)).toBe(1);
    expect(await clock.settle(staying.singleton.host("sound", Counter).next())).toBe(2);
    expect(world.problems).toMatchObject([
      { actor: expect.stringContaining("stuck"), waitedFor: "onPassivate or onStop" },
    ]);
    expect(await leaving.terminated).toEqual({ reason: "left", lostStates: 1 });
  });

  it("gives up an entity that hangs, and hands over the slow ones and all others", async () => {
    await using world = await twoNodes();
    const { Counter, clock, leaving, staying } = world;
    entities(leaving).host("counter", Counter);
    const counters = entities(staying).proxy("counter", Counter);
    // So many that some share the shard of the one that hangs.
    const all = Array.from({ length: 4_000 }, (_, key) => counters.get(String(key)));
    await clock.settle(Promise.all(all.map((counter) => counter.next())));
    const hanging = counters.get("hanging");
    await clock.settle(Promise.all([hanging.passivateIn(NEVER), counters.get("0").passivateIn(3_500)]));
    await world.leave();
    entities(staying).host("counter", Counter);
    expect(new Set(await clock.settle(Promise.all(all.map((counter) => counter.next()))))).toEqual(new Set([2]));
    expect(world.problems).toMatchObject([{ actor: expect.stringContaining("hanging") }]);
  });

  it("leaves although the hook of an extension hangs and its actors never become idle", async () => {
    await using world = await twoNodes();
    const { Counter, leaving, staying } = world;
    actorsOf(leaving).provide({ prefix: "virtual." });
    actorsOf(leaving).onLeave(() => new Promise(() => {}));
    const counter = staying.resolve(Counter, String(leaving.spawn({ actor: Counter, name: "virtual.counter" })));
    const callForEver = async (): Promise<number> => {
      for (;;) await counter.next(300);
    };
    const outcomes = outcomesOf([callForEver(), callForEver()]);
    expect(await world.leave()).toBeLessThan(20_000);
    expect(await world.clock.settle(outcomes)).toEqual(["SHUT_DOWN", "SHUT_DOWN"]);
  });

  it("still drains its actors if the leave hook of an extension hangs", async () => {
    await using world = await twoNodes();
    actorsOf(world.leaving).onLeave(() => new Promise(() => {}));
    const counter = world.plain();
    const outcomes = outcomesOf([counter.next(3_000), counter.next(1_500), counter.next()]);
    await world.leave();
    expect(await world.clock.settle(outcomes)).toEqual([1, 2, "SHUT_DOWN"]);
  });
});
