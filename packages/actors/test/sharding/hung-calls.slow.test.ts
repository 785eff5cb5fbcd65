import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished } from "vitest";

async function shop(size: number, kind: "entity" | "singleton") {
  const logged: string[] = [];
  const note = (_: object, message: string) => void logged.push(message);
  const logger = { debug() {}, info() {}, warn: note, error: note };
  const world = new SimulatedCluster({
    seed: 1,
    backend: true,
    configure: (each) => void Object.assign(each, { logger }),
  });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const paid = Promise.withResolvers<void>();
  const signals: AbortSignal[] = [];
  class Cart extends DistributedActor.with("checkout", "fill", "status") {
    fill() {
      this.context.storage.set("status", "filled");
    }
    async checkout() {
      signals.push(this.context.signal);
      this.context.storage.set("status", "paying");
      await paid.promise;
      this.context.storage.set("status", "paid");
    }
    status() {
      return this.context.storage.get("status");
    }
  }
  const start = async () => {
    const [system, options] = [await world.start(), { actor: Cart, store: true } as const];
    await world.clock.settle(system.cluster.joined());
    return kind === "entity"
      ? entities(system).host("cart", options).get("ada")
      : system.singleton.host("cart", options);
  };
  let cart = await start();
  while (world.running.length < size) cart = await start();
  await world.clock.advance(5_000);
  await world.clock.settle(cart.fill());
  logged.length = 0;
  return { cart, clock: world.clock, logged, paid, signals, patient: withOptions(cart, { timeoutMs: 200_000 }) };
}

describe.for([
  [1, "entity"],
  [3, "entity"],
  [3, "singleton"],
] as const)("on %i nodes, a method of a stored %s that hangs", ([size, kind]) => {
  it("is reported and given up when its caller has gone and others wait, and cannot write later", async () => {
    const { cart, clock, logged, paid, patient, signals } = await shop(size, kind);
    const results = Promise.allSettled([cart.checkout(), patient.status()]);
    await clock.advance(59_000);
    expect(logged).toEqual([expect.stringContaining("blocks other calls")]);
    await clock.advance(2_000);
    expect([logged[1], signals[0]?.aborted]).toEqual([expect.stringContaining("is given up"), true]);
    expect(await clock.settle(results)).toMatchObject([{ reason: { code: "TIMED_OUT" } }, { value: "filled" }]);
    paid.resolve();
    await clock.advance(600_000);
    expect(await clock.settle(cart.status())).toBe("filled");
  });

  it("is left alone until another call comes, which then succeeds", async () => {
    const { cart, clock, logged } = await shop(size, kind);
    await expect(clock.settle(cart.checkout())).rejects.toThrow();
    await clock.advance(120_000);
    expect(logged).toEqual([]);
    expect(await clock.settle(cart.status())).toBe("filled");
  });

  it("may take as long as its caller waits", async () => {
    const { clock, logged, paid, patient } = await shop(size, kind);
    const results = Promise.all([patient.checkout(), patient.status()]);
    await clock.advance(150_000);
    paid.resolve();
    expect([await clock.settle(results), logged]).toEqual([[undefined, "paid"], []]);
  });
});
