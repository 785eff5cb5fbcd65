import { describe, expect, it } from "vitest";
import type { ClusterSettings, ClusterSystem, Logger } from "../../../../cluster/src/index.js";
import { seeds } from "../../../../membership/test/support/seeds.js";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, type SingletonAllocation, wireType } from "../../../src/index.js";

class Box extends DistributedActor.with("put", "get", "where") {
  #content: unknown;

  put(content: unknown): void {
    this.#content = content;
  }

  get(): unknown {
    return this.#content;
  }

  where(): string {
    return this.context.id.node.host;
  }

  onActivate(content: unknown): void {
    this.#content = content;
  }

  onPassivate(): unknown {
    return this.#content;
  }
}

const hostOf = ({ cluster }: ClusterSystem) => cluster.self.host;

function recordErrors(into: string[]): Logger {
  const record = (_: object, message: string) => void into.push(message);
  return { debug() {}, info() {}, warn: record, error: record };
}

describe("the state of singletons", () => {
  it("a state that is larger than a message is handed over in parts", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const [box] = [a, b].map(({ singleton }) => singleton.host("box", Box));
    const content = Array.from({ length: 5_000 }, (_, at) => `line ${at} ${"x".repeat(1_000)}`);
    await simulation.clock.settle(box?.put(content) as Promise<void>);
    const proxy = b.singleton.proxy("box", Box);
    await simulation.clock.settle(a.shutdown());
    expect(await simulation.clock.settle(proxy.get())).toEqual(content);
    expect(await simulation.clock.settle(proxy.where())).toBe(hostOf(b));
  });

  it("a large state is handed over completely even if that exceeds the time limit of a step", async () => {
    await using simulation = new Simulation({
      latencyMs: [60, 60],
      configure: (settings) => {
        settings.leave.stepTimeoutMs = 1_000;
      },
    });
    const [a, b] = await simulation.form(2);
    let received = 0;
    class LargeBox extends Box {
      override onActivate(content?: Uint8Array): void {
        received = content?.length ?? 0;
      }
      override onPassivate(): Uint8Array {
        return Buffer.alloc(5_000_000, 7);
      }
    }
    const [box] = [a, b].map(({ singleton }) => singleton.host("box", LargeBox));
    await simulation.clock.settle(box?.put("made") as Promise<void>);
    const before = simulation.clock.now();
    await simulation.clock.settle(a.shutdown());
    expect(simulation.clock.now() - before).toBeGreaterThan(2_000);
    await simulation.clock.settle(b.singleton.proxy("box", Box).where());
    expect(received).toBe(5_000_000);
  });

  it("a state waits on another node until a node hosts the singleton", async () => {
    await using simulation = new Simulation();
    const [a, b, c] = await simulation.form(3);
    await simulation.clock.settle(a.singleton.host("box", Box).put("kept"));
    const before = simulation.clock.now();
    await simulation.clock.settle(a.shutdown());
    expect(simulation.clock.now() - before).toBeLessThan(500);
    const box = c.singleton.host("box", Box);
    expect(await simulation.clock.settle(box.get())).toBe("kept");
    expect(b.cluster.explain().actors?.singletons).toEqual([]);
  });

  it("an instance whose state cannot be sent stays, and explain() says why", async () => {
    const errors: string[] = [];
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.logger = recordErrors(errors);
      },
    });
    const b = await simulation.start({ host: "10.0.0.8" });
    const c = await simulation.start({ host: "10.0.0.9" });
    await simulation.join([c], b);
    await simulation.united([b, c]);
    class GreetingBox extends Box {
      override put(content: unknown): void {
        super.put(content === "a greeting" ? { greet: () => "hello" } : content);
      }
      override get(): unknown {
        return Object(super.get()).greet?.() ?? super.get();
      }
    }
    const box = b.singleton.host("box", GreetingBox);
    await simulation.clock.settle(box.put("a greeting"));
    const a = await simulation.start({ host: "10.0.0.1" });
    a.singleton.host("box", Box);
    await simulation.join([a], b);
    await simulation.united([a, b, c]);
    await simulation.clock.advance(3_000);
    expect(await simulation.clock.settle(box.where())).toBe(hostOf(b));
    expect(await simulation.clock.settle(box.get())).toBe("hello");
    const { host } = b.cluster.explain().actors?.singletons[0] ?? {};
    expect(host).toMatchObject({ phase: "active", problem: expect.stringContaining("function") });
    expect(errors).toContain("a singleton cannot move: its state cannot be handed over");
    // The instance moves as soon as its state can be sent.
    await simulation.clock.settle(box.put("a text"));
    await simulation.clock.settle(b.shutdown());
    expect(await simulation.clock.settle(a.singleton.proxy("box", Box).get())).toBe("a text");
  });

  it("the state is kept if onActivate of an instance fails", async () => {
    let failures = 2;
    class Shaky extends Box {
      override onActivate(content: unknown): void {
        if (content !== undefined && failures-- > 0) throw new Error("the database is away");
        super.onActivate(content);
      }
    }
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const [, box] = [a, b].map(({ singleton }) => singleton.host("box", Shaky));
    await simulation.clock.settle(box?.put("kept") as Promise<void>);
    await simulation.clock.settle(a.shutdown());
    expect(await simulation.clock.settle(box?.get() as Promise<unknown>)).toBe("kept");
  });

  it("a state that the next node cannot read is kept for a node that can, and explain() says why", async () => {
    class Money {
      cents = 0;
    }
    const money = wireType({
      name: "money",
      class: Money,
      encode: ({ cents }) => cents,
      decode: (cents: number) => Object.assign(new Money(), { cents }),
    });
    const knowing = { configure: ({ actors }: ClusterSettings) => void Object.assign(actors, { types: [money] }) };
    const errors: string[] = [];
    await using simulation = new Simulation();
    const a = await simulation.start(knowing);
    const b = await simulation.start({
      configure: (settings) => void Object.assign(settings, { logger: recordErrors(errors) }),
    });
    const c = await simulation.start(knowing);
    await simulation.join([b, c], a);
    await simulation.united([a, b, c]);
    const [, , box] = [a, b, c].map(({ singleton }) => singleton.host("box", Box));
    await simulation.clock.settle(box?.put(Object.assign(new Money(), { cents: 90 })) as Promise<void>);
    await simulation.clock.settle(a.shutdown());
    await simulation.clock.advance(5_000);
    expect(b.cluster.explain().actors?.singletons[0]?.host?.problem).toMatch(/cannot be read.*money/);
    expect(errors).toEqual([
      "a setting that has to be the same on all nodes differs",
      "cannot start a singleton: its state cannot be read",
    ]);
    await simulation.clock.settle(b.shutdown());
    expect(await simulation.clock.settle(box?.get() as Promise<unknown>)).toEqual({ cents: 90 });
  });

  it("a node that stops hosting a singleton hands it over, and can host it again", async () => {
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const [box] = [a.singleton.host("box", Box), b.singleton.host("box", Box)];
    await simulation.clock.settle(box.put("kept"));
    await simulation.clock.settle(a.singleton.stop("box"));
    expect(await simulation.clock.settle(box.where())).toBe(hostOf(b));
    await simulation.clock.settle(b.singleton.stop("box"));
    expect(b.singleton.explain()).toEqual([]);
    a.singleton.host("box", Box);
    expect(await simulation.clock.settle(Promise.all([box.where(), box.get()]))).toEqual([hostOf(a), "kept"]);
  });

  it("an instance whose onPassivate fails handles calls until another attempt succeeds", async () => {
    let failures = 4;
    class Shaky extends Box {
      override onPassivate(): unknown {
        if (failures-- > 0) throw new Error("the database is away");
        return super.onPassivate();
      }
    }
    await using simulation = new Simulation();
    const [a, b] = await simulation.form(2);
    const [, box] = [a.singleton.host("box", Shaky), b.singleton.host("box", Shaky)];
    await simulation.clock.settle(box.put("first"));
    const left = a.shutdown();
    await simulation.clock.until(() => failures === 2);
    await simulation.clock.settle(box.put("second"));
    expect(failures).toBeGreaterThanOrEqual(0);
    await simulation.clock.settle(left);
    expect(await simulation.clock.settle(box.get())).toBe("second");
  });

  it("an instance whose onActivate never ends gets its onStop before the next one starts", async () => {
    const events: string[] = [];
    class Looping extends Box {
      override onActivate(): Promise<void> {
        events.push("onActivate");
        return events.length === 1 ? new Promise(() => {}) : Promise.resolve();
      }
      override onStop(): void {
        events.push("onStop");
      }
    }
    await using simulation = new Simulation();
    const [a] = await simulation.form(2);
    const box = a.singleton.host("box", { actor: Looping, hookTimeoutMs: 2_000 });
    expect(await simulation.clock.settle(box.where())).toBe(hostOf(a));
    expect(events).toEqual(["onActivate", "onStop", "onActivate"]);
  });

  it("more calls than bufferSize may be under way when the singleton moves", async () => {
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.singletons.bufferSize = 5;
      },
    });
    const [a, b] = await simulation.form(2);
    const [, box] = [a, b].map(({ singleton }) => singleton.host("box", Box));
    await simulation.clock.settle(box?.put("kept") as Promise<void>);
    const caller = async () => {
      while ((await box?.where()) === hostOf(a));
      return await box?.get();
    };
    const results = Promise.all(Array.from({ length: 50 }, caller));
    await simulation.clock.settle(a.shutdown());
    expect(await simulation.clock.settle(results)).toEqual(Array(50).fill("kept"));
  });
});

describe("custom allocations", () => {
  it.each([
    [
      "throws",
      () => {
        throw new Error("no such machine");
      },
    ],
    ["returns something that is not a node", () => "10.0.0.1" as never],
  ])("an allocation that %s is reported, and stops neither the singleton nor a shutdown", async (_, fail) => {
    const errors: string[] = [];
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.logger = recordErrors(errors);
      },
    });
    const [a, b] = await simulation.form(2);
    let isBroken = false;
    const allocation: SingletonAllocation = {
      name: "fragile",
      choose: ({ candidates }) => (isBroken ? fail() : candidates[0]?.node),
    };
    const [box] = [a, b].map(({ singleton }) => singleton.host("box", { actor: Box, allocation }));
    await simulation.clock.settle(box?.put("kept") as Promise<void>);
    isBroken = true;
    const c = await simulation.start({});
    await simulation.join([c], a);
    await simulation.united([a, b, c]);
    expect(await simulation.clock.settle(box?.get() as Promise<unknown>)).toBe("kept");
    expect(errors).toContain("the allocation of a singleton failed");
    expect(a.cluster.explain().actors?.singletons[0]?.host?.problem).toContain("the allocation fragile failed");
    await simulation.clock.settle(Promise.all([a.shutdown(), b.shutdown()]));
  });
});

describe("the order of calls to a singleton", () => {
  it("calls of one node reach a singleton in order while it moves, for up to 30 seeds", async () => {
    const seen: number[] = [];
    class Order extends DistributedActor.with("note") {
      async note(number: number): Promise<void> {
        await Promise.resolve();
        seen.push(number);
      }
    }
    for (const seed of seeds(30, 0)) {
      seen.length = 0;
      await using simulation = new Simulation({ seed, latencyMs: [0.2, 8] });
      const systems = await simulation.form(3);
      const [a, b, c] = systems;
      for (const { singleton } of systems) singleton.host("order", Order);
      const order = c.singleton.proxy("order", Order);
      const calls: Promise<void>[] = [];
      const leaving = simulation.clock.advance(20).then(() => a.shutdown().then(() => b.shutdown()));
      for (let number = 0; number < 300; number++) {
        calls.push(order.note(number));
        if (number % 5 === 0) await simulation.clock.advance(simulation.random() * 3);
      }
      await simulation.clock.settle(leaving);
      await simulation.clock.settle(Promise.all(calls));
      expect(seen, `seed ${seed}`).toEqual(Array.from({ length: 300 }, (_, at) => at));
    }
  });
});
