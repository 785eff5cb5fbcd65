import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";

/** Fails to start as long as `broken` has its key, in the constructor or in a hook. */
class Fragile extends DistributedActor.with("ping") {
  static readonly broken = new Map<string, "constructor" | "onStart" | "onActivate">();
  static starts = 0;
  readonly #key: string;

  constructor(key: string) {
    super();
    this.#key = key;
    Fragile.starts++;
    this.#failIn("constructor");
  }

  override onStart(): void {
    this.#failIn("onStart");
  }

  onActivate(): void {
    this.#failIn("onActivate");
  }

  ping(): string {
    return `pong of ${this.#key}`;
  }

  #failIn(place: string): void {
    if (Fragile.broken.get(this.#key) === place) throw new Error(`the database of ${this.#key} is away`);
  }
}

/** Leaves a state that cannot be sent if its key says so. */
class Unsendable extends DistributedActor.with("add") {
  readonly #key: string;
  #count = 0;

  constructor(key: string) {
    super();
    this.#key = key;
  }

  onActivate(state: { readonly count: number } = { count: 0 }): void {
    this.#count = state.count;
  }

  onPassivate(): object {
    return { count: this.#count, ...(this.#key.startsWith("bad") ? { close: () => {} } : {}) };
  }

  add(): number {
    return ++this.#count;
  }
}

describe("entities that fail", () => {
  it.each(["constructor", "onStart", "onActivate"] as const)(
    "the callers of an entity whose %s throws get its error at once, and later calls start it again",
    async (place) => {
      await using simulation = new Simulation();
      const systems = await simulation.form(2);
      const refs = systems.map((system) => entities(system).host("fragile", Fragile));
      await simulation.clock.advance(1_000);
      Fragile.broken.set("a", place);
      Fragile.starts = 0;
      const begun = simulation.clock.now();
      for (const fragile of refs) {
        const calls = Array.from({ length: 20 }, () => fragile.get("a").ping());
        for (const result of await simulation.clock.settle(Promise.allSettled(calls))) {
          expect(String((result as PromiseRejectedResult).reason)).toContain("the database of a is away");
        }
        expect(await simulation.clock.settle(fragile.get("b").ping())).toBe("pong of b");
      }
      expect(simulation.clock.now() - begun).toBeLessThan(500);
      if (place !== "constructor") expect(Fragile.starts).toBe(2);

      Fragile.broken.clear();
      await simulation.clock.advance(1_000);
      expect(await simulation.clock.settle(refs[0]?.get("a").ping() as Promise<string>)).toBe("pong of a");
    },
  );

  it("an entity whose state cannot be sent stays on its node, and explain() says why", async () => {
    await using simulation = new Simulation();
    const [first, second] = await simulation.form(2);
    const refs = entities(first).host("unsendable", Unsendable);
    const keys = Array.from({ length: 20 }, (_, at) => `bad ${at}`);
    const add = () => simulation.clock.settle(Promise.all(keys.map((key) => refs.get(key).add())));
    expect(await add()).toEqual(keys.map(() => 1));

    entities(second).host("unsendable", Unsendable);
    await simulation.clock.advance(5_000);
    expect(await add()).toEqual(keys.map(() => 2));
    expect(JSON.stringify(explained(first))).toContain("a result of onPassivate cannot be handed over");
  });

  it("when its node leaves, only the states that cannot be sent are lost", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(2);
    const [, refs] = systems.map((system) => entities(system).host("unsendable", Unsendable));
    await simulation.clock.advance(1_000);
    // More keys than shards, so that some share one.
    const keys = Array.from({ length: 1_500 }, (_, at) => `${at % 3 === 0 ? "bad" : "good"} ${at}`);
    const add = () => simulation.clock.settle(Promise.all(keys.map((key) => refs?.get(key).add())));
    const owners = keys.map((key) => refs?.ownerOf(key));
    await add();
    await simulation.clock.settle(systems[0].shutdown());
    const isLost = (key: string, at: number) => key.startsWith("bad") && owners[at] === String(systems[0].cluster.self);
    const counts = await add();
    expect(keys.filter((key, at) => counts[at] !== (isLost(key, at) ? 1 : 2))).toEqual([]);
  });
});

function explained(system: ClusterSystem): unknown {
  return system.cluster.explain().actors?.extensions?.entities;
}
