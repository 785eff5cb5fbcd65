import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";

class Counter extends DistributedActor.with("add", "saveLater") {
  count = 0;

  add(): number {
    return ++this.count;
  }
  saveLater(): void {
    late = () => this.context.storage.set("count", this.count);
  }
  onActivate(count = 0): void {
    this.count = count;
  }
  onPassivate(): number | undefined {
    return this.count || undefined;
  }
}

let late: () => void;

function loggingWorld() {
  const warnings: object[] = [];
  const note = (details: object, message: string) => void warnings.push({ ...details, message });
  const logger = { debug() {}, info() {}, warn: note, error: note };
  const world = new SimulatedCluster({
    backend: true,
    configure: (settings) => void Object.assign(settings, { logger }),
  });
  return Object.assign(world, { warnings });
}

type Options = { readonly store?: true; readonly actor?: typeof Counter };
const KINDS = {
  entity: (system: ClusterSystem, options: Options) =>
    entities(system)
      .host("counter", { actor: Counter, ...options })
      .get("home"),
  singleton: (system: ClusterSystem, options: Options) =>
    system.singleton.host("counter", { actor: Counter, ...options }),
};
const LOST = { types: ["counter"], message: expect.stringMatching(/^what onPassivate .* this\.context\.storage\.set/) };

describe.each(Object.entries(KINDS))("a stored %s", (_, host) => {
  it("gives no warning for a move, and one when the last node drops its state", async () => {
    await using world = loggingWorld();
    const [first, second] = [await world.start(), await world.start()];
    await world.clock.settle(host(first, { store: true }).add());
    const counter = host(second, { store: true });
    await world.clock.advance(5_000);
    await world.clock.settle(first.shutdown());
    expect(await world.clock.settle(counter.add())).toBe(2);
    expect(world.warnings).toEqual([]);
    await world.clock.settle(second.shutdown());
    expect(world.warnings).toEqual([LOST]);
  });

  it("gives the warning on a node that only held its state", async () => {
    await using world = loggingWorld();
    const [server, web] = [await world.start(), await world.start()];
    KINDS.entity(web, {});
    await world.clock.settle(entities(web).stop("counter"));
    await world.clock.settle(host(server, { store: true }).add());
    await world.clock.settle(server.shutdown());
    expect(world.warnings).toEqual([]);
    await world.clock.settle(web.shutdown());
    expect(world.warnings).toEqual([LOST]);
  });

  it.each([
    ["it has no store", {}, "add"],
    ["onPassivate returns nothing", { store: true }, "saveLater"],
  ] as const)("gives no warning at the last shutdown if %s", async (_why, options, method) => {
    await using world = loggingWorld();
    const system = await world.start();
    await world.clock.settle<unknown>(host(system, options)[method]());
    await world.clock.settle(system.shutdown());
    expect(world.warnings).toEqual([]);
  });

  it("names the cure when a timer writes after its stop", async () => {
    await using world = loggingWorld();
    const system = await world.start();
    await world.clock.settle(host(system, { store: true }).saveLater());
    await world.clock.settle(system.shutdown());
    expect(late).toThrow(/set an alarm instead.* cancel the timer in onStop/);
  });

  it.each([
    [
      "a method",
      1,
      class extends Counter {
        onDeactivate(): void {}
      },
    ],
    [
      "a field",
      1,
      class extends Counter {
        onDeactivate = () => {};
      },
    ],
    [
      "a distributed method",
      0,
      class extends Counter.with("onDeactivate") {
        onDeactivate(): void {}
      },
    ],
  ] as const)("whose onDeactivate is %s gives %i warnings", async (_how, count, actor) => {
    await using world = loggingWorld();
    await world.clock.settle(host(await world.start(), { actor, store: true }).add());
    expect(world.warnings).toMatchObject(
      Array(count).fill({ message: expect.stringContaining("Move its code into onStop") }),
    );
  });
});
