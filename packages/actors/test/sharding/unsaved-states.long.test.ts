import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, type HostStorageOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";

class Counter extends DistributedActor.with("add", "saveLater") {
  count = 0;

  add(): number {
    return ++this.count;
  }
  override onWritesUndone(): void {}
  saveLater(): void {
    late = () => this.context.storage.set("count", this.count);
  }
}

class CachingCounter extends Counter {
  onActivate(count = 0): void {
    this.count = count;
  }
  onPassivate(): number {
    return this.count;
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

type Spec = HostStorageOptions & { readonly actor: typeof Counter };
type Host = (system: ClusterSystem, spec: Spec, ...args: unknown[]) => ActorRef<Counter>;
const KINDS: Record<string, Host> = {
  "an entity": (system, spec, ...args) =>
    entities(system)
      .host("counter", spec, ...(args as []))
      .get("home"),
  "a singleton": (system, spec, ...args) => system.singleton.host("counter", spec, ...(args as [])),
};

const refusal = (code: string, words: string) =>
  expect.objectContaining({ code, message: expect.stringContaining(words) });

describe.each(Object.entries(KINDS))("%s", (_, host) => {
  it("with onAlarm is refused until the program says whether it wants a store", async () => {
    let alarms = 0;
    class Reminder extends Counter {
      override saveLater(): void {
        this.context.storage.setAlarm("save", this.context.now() + 1_000);
      }
      onAlarm(): void {
        alarms++;
      }
    }
    await using world = loggingWorld();
    const system = await world.start();
    expect(() => host(system, { actor: Reminder })).toThrow(refusal("INVALID_OPTION", "has onAlarm and no store"));
    await world.clock.settle(host(system, { actor: Reminder, store: false }).saveLater());
    await world.clock.advance(2_000);
    expect(alarms).toBe(1);
  });

  it("fails its first call if a hook that needs another option is a field", async () => {
    class Reminder extends Counter {
      onAlarm = () => {};
    }
    class Caching extends Counter {
      onActivate = () => {};
      onPassivate = () => this.count;
    }
    for (const [spec, advice] of [
      [{ actor: Reminder }, "has onAlarm and no store"],
      [{ actor: Caching, store: true }, "set handsOverCache: true"],
    ] as const) {
      await using world = loggingWorld();
      await expect(world.clock.settle(host(await world.start(), spec).add())).rejects.toThrow(advice);
    }
  });

  it.each(["true", "a Store"])("is refused if its constructor gets the option store, as %s", async (given) => {
    await using world = loggingWorld();
    const system = await world.start();
    const options = { store: given === "true" || world.storeOf(system) };
    expect(() => host(system, { actor: Counter }, options)).toThrow(refusal("INVALID_OPTION", "of its constructor"));
    expect(await world.clock.settle(host(system, { actor: Counter, store: false }, options).add())).toBe(1);
  });

  it("can have arguments whose field store means something else, and their getters are not called", async () => {
    await using world = loggingWorld();
    const lazy = {
      get store(): never {
        throw new Error("not connected");
      },
    };
    const args = [{ store: "Berlin" }, { store: false }, { store: new Map() }, lazy, null];
    expect(await world.clock.settle(host(await world.start(), { actor: Counter }, ...args).add())).toBe(1);
  });

  it("with a store is refused if it hands over a state, because no store saves that state", async () => {
    await using world = loggingWorld();
    const system = await world.start();
    expect(() => host(system, { actor: CachingCounter, store: true })).toThrow(
      refusal("INVALID_OPTION", "set handsOverCache: true"),
    );
  });

  it("with a store and handsOverCache keeps its state in a move, and loses it at last without a warning", async () => {
    await using world = loggingWorld();
    const spec = { actor: CachingCounter, store: true, handsOverCache: true };
    const [first, second] = [await world.start(), await world.start()];
    await world.clock.settle(host(first, spec).add());
    const counter = host(second, spec);
    await world.clock.advance(5_000);
    await world.clock.settle(first.shutdown());
    expect(await world.clock.settle(counter.add())).toBe(2);
    await world.clock.settle(second.shutdown());
    expect(world.warnings).toEqual([]);
  });

  it.each(["onActivate", "onPassivate"])("with a store needs no option if it has only %s", async (hook) => {
    class Hooked extends Counter {}
    Object.assign(Hooked.prototype, { [hook]() {} });
    await using world = loggingWorld();
    expect(await world.clock.settle(host(await world.start(), { actor: Hooked, store: true }).add())).toBe(1);
  });

  it("with a store names the cure when a timer writes after its stop", async () => {
    await using world = loggingWorld();
    const system = await world.start();
    await world.clock.settle(host(system, { actor: Counter, store: true }).saveLater());
    await world.clock.settle(system.shutdown());
    expect(late).toThrow(/set an alarm instead.* cancel the timer in onStop/);
  });

  it("with the method onDeactivate is refused, and the name stays free for the corrected class", async () => {
    class Foreign extends Counter {
      onDeactivate(): void {}
    }
    await using world = loggingWorld();
    const system = await world.start();
    expect(() => host(system, { actor: Foreign, store: true })).toThrow(
      refusal("INVALID_ACTOR", "Rename it to onStop"),
    );
    expect(await world.clock.settle(host(system, { actor: Counter, store: true }).add())).toBe(1);
  });

  it("with the field onDeactivate does not start", async () => {
    class Foreign extends Counter {
      onDeactivate = () => {};
    }
    await using world = loggingWorld();
    const system = await world.start();
    const counter = host(system, { actor: Foreign, store: true });
    await world.clock.advance(5_000);
    await expect(world.clock.settle(counter.add())).rejects.toThrow("Rename it to onStop");
  });

  it("can have a distributed method called onDeactivate", async () => {
    class Switch extends Counter.with("onDeactivate") {
      onDeactivate(): void {}
    }
    await using world = loggingWorld();
    expect(await world.clock.settle(host(await world.start(), { actor: Switch, store: true }).add())).toBe(1);
  });
});
