import { describe, expect, it } from "vitest";
import type { ClusterSystem } from "../../../../cluster/src/index.js";
import { seeds } from "../../../../membership/test/support/seeds.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorRef, DistributedActor, type ReceptionKey, receptionKey, stopActor } from "../../../src/index.js";

class Greeter extends DistributedActor.with("greet") {
  readonly #greeting: string;

  constructor(greeting = "Hello") {
    super();
    this.#greeting = greeting;
  }

  greet(name: string): string {
    return `${this.#greeting}, ${name}`;
  }
}

const GREETERS = receptionKey<Greeter>("greeters");

/** Number of greeters that each node knows. */
const counts = (systems: readonly ClusterSystem[], key: ReceptionKey<Greeter> = GREETERS) =>
  systems.map(({ receptionist }) => receptionist.lookup(key).length);

describe("the receptionist", () => {
  it("a registered actor is listed on all nodes, and can be called there", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const [a, b, c] = systems;
    a.receptionist.register(GREETERS, a.spawn(Greeter, "Hi"));
    await simulation.clock.until(() => counts(systems).every((count) => count === 1), 100, "that all nodes list it");
    const [greeter] = c.receptionist.lookup(GREETERS);
    expect(await simulation.clock.settle((greeter as ActorRef<Greeter>).greet("you"))).toBe("Hi, you");
    expect(b.receptionist.lookup(receptionKey<Greeter>("others"))).toEqual([]);
  });

  it("all nodes list the actors in the same order", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(4);
    for (const system of systems) {
      for (let count = 0; count < 3; count++) system.receptionist.register(GREETERS, system.spawn(Greeter));
    }
    await simulation.clock.until(
      () => counts(systems).every((count) => count === 12),
      1_000,
      "that all nodes list twelve",
    );
    const listings = systems.map(({ receptionist }) => receptionist.lookup(GREETERS).map(String).join());
    expect(new Set(listings).size).toBe(1);
  });

  it("an actor that has stopped is not listed any longer", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const [a] = systems;
    const greeter = a.spawn(Greeter);
    a.receptionist.register(GREETERS, greeter);
    a.receptionist.register(GREETERS, a.spawn(Greeter));
    await simulation.clock.until(() => counts(systems).every((count) => count === 2), 100, "that all nodes list both");
    await simulation.clock.settle(stopActor(a, greeter));
    await simulation.clock.until(() => counts(systems).every((count) => count === 1), 100, "that one is left");
  });

  it("an unregistered actor is not listed, and can be registered again", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(2);
    const [a] = systems;
    const greeter = a.spawn(Greeter);
    const first = a.receptionist.register(GREETERS, greeter);
    const again = a.receptionist.register(GREETERS, greeter);
    await simulation.clock.until(() => counts(systems).every((count) => count === 1), 100, "that it is listed once");
    first.unregister();
    again.unregister();
    await simulation.clock.until(() => counts(systems).every((count) => count === 0), 100, "that it is not listed");
    a.receptionist.register(GREETERS, greeter);
    await simulation.clock.until(() => counts(systems).every((count) => count === 1), 100, "that it is listed again");
  });

  it.each(["crashes", "is downed", "leaves"])("an actor is not listed any longer when its node %s", async (how) => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const [a, b, c] = systems;
    c.receptionist.register(GREETERS, c.spawn(Greeter));
    await simulation.clock.until(() => counts(systems).every((count) => count === 1), 100, "that all nodes list it");
    if (how === "crashes") simulation.kill(c);
    else if (how === "leaves") void c.shutdown();
    else a.cluster.down(c.cluster.self);
    await simulation.clock.until(() => counts([a, b]).every((count) => count === 0), 10_000, "that it is not listed");
    await simulation.clock.advance(20_000);
    expect(counts([a, b])).toEqual([0, 0]);
  });

  it("an actor can be registered only on its own node, and only while it runs", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const greeter = a.spawn(Greeter);
    const there = b.resolve(Greeter, String(greeter));
    expect(() => b.receptionist.register(GREETERS, there)).toThrow(expect.objectContaining({ code: "NOT_LOCAL" }));
    await simulation.clock.settle(stopActor(a, greeter));
    const late = () => a.receptionist.register(GREETERS, greeter);
    expect(late).toThrow(expect.objectContaining({ code: "UNKNOWN_ACTOR" }));
  });
});

describe("registrations of a node that joins late", () => {
  it("a node that joins late learns all registrations, and the others learn its own", async () => {
    await using simulation = new Simulation();
    const systems: ClusterSystem[] = await simulation.form(3);
    for (const system of systems) system.receptionist.register(GREETERS, system.spawn(Greeter));
    const late = await simulation.start();
    late.receptionist.register(GREETERS, late.spawn(Greeter));
    systems.push(late);
    await simulation.join([late], systems[0] as ClusterSystem);
    await simulation.clock.until(
      () => counts(systems).every((count) => count === 4),
      5_000,
      "that all nodes list four",
    );
  });
});

describe("registrations of two clusters that merge", () => {
  it("after two clusters have merged, all nodes list the same actors", async () => {
    await using simulation = new Simulation();
    const one: ClusterSystem[] = await simulation.form(2);
    const other: ClusterSystem[] = await simulation.form(2);
    const all = [...one, ...other];
    for (const system of all) system.receptionist.register(GREETERS, system.spawn(Greeter));
    await simulation.clock.until(
      () => counts(all).every((count) => count === 2),
      1_000,
      "that each cluster knows its own actors",
    );
    await simulation.join([other[0] as ClusterSystem], one[0] as ClusterSystem);
    await simulation.clock.until(() => counts(all).every((count) => count === 4), 10_000, "that all nodes list four");
  });
});

describe("many registrations", () => {
  it("five hundred registrations are sent in batches", async () => {
    await using simulation = new Simulation();
    const systems = await simulation.form(3);
    const [a, b] = systems;
    const seen: number[] = [];
    const read = async () => {
      for await (const listing of b.receptionist.listing(GREETERS)) seen.push(listing.length);
    };
    void read();
    for (let count = 0; count < 500; count++) a.receptionist.register(GREETERS, a.spawn(Greeter));
    await simulation.clock.until(
      () => counts(systems).every((count) => count === 500),
      5_000,
      "that all nodes list them",
    );
    expect(seen.at(-1)).toBe(500);
    expect(seen.length).toBeGreaterThanOrEqual(5);
    const { sent } = a.cluster.explain().actors?.receptionist ?? {};
    expect(sent?.parts).toBeLessThan(20);
  });
});

describe("listings", () => {
  it("a listing yields the current actors first, and all actors again after each change", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    a.receptionist.register(GREETERS, a.spawn(Greeter));
    await simulation.clock.until(() => counts([b])[0] === 1, 100, "that b lists one");
    const seen: number[] = [];
    const read = async () => {
      for await (const listing of b.receptionist.listing(GREETERS)) seen.push(listing.length);
    };
    const reading = read();
    await simulation.clock.advance(10);
    const { unregister } = a.receptionist.register(GREETERS, a.spawn(Greeter));
    await simulation.clock.advance(100);
    unregister();
    await simulation.clock.advance(100);
    expect(seen).toEqual([1, 2, 1]);
    await simulation.clock.settle(b.shutdown());
    await reading;
  });

  it("a slow reader of a listing gets the newest one, which may be empty", async () => {
    await using simulation = new Simulation();
    const [a] = await simulation.form(2);
    const listing = a.receptionist.listing(GREETERS);
    expect((await listing.next()).value).toEqual([]);
    for (let count = 0; count < 10; count++) a.receptionist.register(GREETERS, a.spawn(Greeter));
    expect((await listing.next()).value).toHaveLength(10);
    await listing.return?.();
  });
});

describe("a node without actors", () => {
  it("explain().actors is undefined until another node sends a registration", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    await simulation.clock.advance(30_000);
    expect(b.cluster.explain().actors).toBeUndefined();
    a.receptionist.register(GREETERS, a.spawn(Greeter));
    await simulation.clock.until(() => counts([b])[0] === 1, 1_000, "that b lists it");
    expect(b.cluster.explain().actors?.receptionist?.registered).toEqual({ here: 0, known: 1 });
  });
});

describe("registrations at the time of joining", () => {
  it("a node that has joined knows the earlier registrations, for up to 40 seeds", async () => {
    for (const seed of seeds(40, 0)) {
      await using simulation = new Simulation({ seed, latencyMs: [0.2, 8] });
      const systems = await simulation.form(3);
      const keys = Array.from({ length: 40 }, (_, at) => receptionKey<Greeter>(`greeters ${at}`));
      for (const [at, key] of keys.entries()) {
        const system = systems[at % 3] as ClusterSystem;
        system.receptionist.register(key, system.spawn(Greeter));
      }
      const newcomers = await simulation.startMany(2);
      const joined = newcomers.map(async (system) => {
        await system.cluster.joined();
        return keys.filter((key) => system.receptionist.lookup(key).length === 0).length;
      });
      await simulation.join(newcomers, systems[1] as ClusterSystem);
      expect(await simulation.clock.settle(Promise.all(joined)), `seed ${seed}`).toEqual([0, 0]);
    }
  });
});
