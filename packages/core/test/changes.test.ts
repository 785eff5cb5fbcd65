import { EventEmitter, on } from "node:events";
import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { type DiscoveryDefinition, type DiscoveryError, defineDiscovery } from "../src/index.js";
import { endpoints } from "./support/consumer.js";
import { noJitter } from "./support/world.js";

/** A registry that says when something has changed, but not what. */
function world(changes?: DiscoveryDefinition["changes"]) {
  const clock = new VirtualClock();
  const registry = new EventEmitter();
  const state = { nodes: ["a:1"], outage: undefined as Error | undefined };
  const lookups: number[] = [];
  const problems: DiscoveryError[] = [];
  const discovery = defineDiscovery({
    ...{ name: "x", clock, random: noJitter },
    async lookup() {
      lookups.push(clock.now());
      if (state.outage) throw state.outage;
      return state.nodes;
    },
    changes: changes ?? (({ signal }) => on(registry, "change", { signal })),
  });
  const seen: string[][] = [];
  const abort = new AbortController();
  const reading = (async () => {
    const request = { signal: abort.signal, report: (problem: DiscoveryError) => problems.push(problem) };
    for await (const listing of discovery.subscribe(request)) seen.push(endpoints(listing));
  })();
  return { clock, registry, state, lookups, problems, seen, abort, reading };
}

describe("a registry that reports changes without the listing", () => {
  it("a lookup follows each change, and one lookup several changes", async () => {
    const { clock, registry, state, lookups, seen, abort, reading } = world();
    await clock.advance(1_000);
    state.nodes = ["a:1", "b:1"];
    for (let time = 0; time < 5; time++) registry.emit("change");
    await clock.advance(200);
    expect(seen).toEqual([["a:1"], ["a:1", "b:1"]]);
    expect(lookups).toEqual([0, 1_100]);
    abort.abort();
    await reading;
    expect(registry.listenerCount("change")).toBe(0);
    expect(clock.pending).toBe(0);
  });

  it("a change during a lookup is followed by another lookup", async () => {
    const { clock, registry, lookups } = world();
    registry.emit("change");
    await clock.advance(0);
    registry.emit("change");
    await clock.advance(1_000);
    expect(lookups).toEqual([0, 100]);
  });

  it("polls are rare once one of them has found nothing new", async () => {
    const { clock, lookups } = world();
    await clock.advance(70_000);
    expect(lookups).toEqual([0, 5_000, 33_500, 62_000]);
  });

  it("polls are frequent again after the iteration has failed", async () => {
    const watch = { failed: Promise.withResolvers<never>() };
    const { clock, state, seen } = world(async function* () {
      yield await watch.failed.promise;
    });
    await clock.advance(100_000);
    watch.failed.reject(new Error("the watch has broken"));
    watch.failed = Promise.withResolvers();
    await clock.advance(1_000);
    state.nodes = ["b:1"];
    await clock.advance(5_000);
    expect(seen).toEqual([["a:1"], ["b:1"]]);
  });

  it("if a poll finds a change, the iteration starts again", async () => {
    let iterations = 0;
    const { clock, state, lookups, seen } = world(async function* ({ signal }) {
      iterations++;
      yield* on(new EventEmitter(), "never", { signal });
    });
    await clock.advance(6_000);
    state.nodes = ["b:1"];
    await clock.advance(28_000);
    expect(seen).toEqual([["a:1"], ["b:1"]]);
    expect(iterations).toBe(2);
    await clock.advance(5_000);
    expect(lookups).toEqual([0, 5_000, 33_500, 38_500]);
  });

  it("if the iteration fails, the error is reported once, and the registry is polled until it works", async () => {
    let isBroken = true;
    const { clock, lookups, problems } = world(async function* ({ signal }) {
      if (isBroken) throw new Error("no permission to subscribe");
      yield* on(new EventEmitter(), "never", { signal });
    });
    await clock.advance(11_000);
    expect(problems.map(({ message }) => message)).toEqual(["x: no permission to subscribe"]);
    expect(lookups).toEqual([0, 100, 5_100, 5_200, 10_200, 10_300]);
    isBroken = false;
    await clock.advance(60_000);
    expect(lookups.slice(6)).toEqual([15_300, 20_300, 48_800]);
  });

  it("if the registry fails together with its changes, the session ends with the error of the lookup", async () => {
    const { clock, registry, state, reading } = world();
    const failed = expect(reading).rejects.toMatchObject({ code: "UNAVAILABLE", message: "x: connection refused" });
    await clock.advance(6_000);
    state.outage = new Error("connection refused");
    registry.emit("error", new Error("connection reset"));
    await clock.advance(200);
    await failed;
    expect(clock.pending).toBe(0);
  });

  it("changes without a lookup are an error at construction", () => {
    const definition = { name: "x", subscribe: () => on(registry, "x"), changes: () => on(registry, "x") };
    const registry = new EventEmitter();
    expect(() => defineDiscovery(definition)).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
  });
});

describe("the iteration over the changes of a registry", () => {
  it("is reported as ended if it ends by itself, and is followed by a lookup", async () => {
    const { clock, lookups, problems } = world(async function* () {});
    await clock.advance(1_000);
    expect(problems).toMatchObject([{ code: "ENDED", adapter: "x" }]);
    expect(lookups).toEqual([0, 100]);
  });

  it("is aborted without a report before it starts again, and goes on if its hints explain the changes", async () => {
    const signals: AbortSignal[] = [];
    const events = new EventEmitter();
    const { clock, problems, state } = world(({ signal }) => {
      signals.push(signal);
      return on(events, "change", { signal });
    });
    await clock.advance(1_000);
    state.nodes = ["b:1"];
    events.emit("change");
    await clock.advance(1_000);
    expect(signals.map(({ aborted }) => aborted)).toEqual([false]);
    state.nodes = ["c:1"];
    await clock.advance(5_000);
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
    expect(problems).toEqual([]);
  });

  it("is reported again if it fails for another reason", async () => {
    const reasons = ["refused", "refused", "forbidden"];
    const { clock, problems } = world(() => {
      throw new Error(reasons.shift() ?? "forbidden");
    });
    await clock.advance(30_000);
    expect(problems.map(({ message }) => message)).toEqual(["x: refused", "x: forbidden"]);
  });
});
