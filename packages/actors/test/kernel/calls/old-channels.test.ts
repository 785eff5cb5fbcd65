import { describe, expect, it, vi } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { NumberedCalls } from "../../../src/kernel/calls/numbered-calls.js";
import type { Peers } from "../../../src/kernel/calls/peers.js";
import { epochAfter } from "../../../src/kernel/wire/records.js";

/** From its second call on, each sender seems to have made so many before. */
function skipNumbers(count: number): Disposable {
  const { add } = NumberedCalls.prototype;
  return vi.spyOn(NumberedCalls.prototype, "add").mockImplementation(function (this: NumberedCalls<never>, call) {
    add.call(this, call);
    this.last = Math.max(this.last, count);
  });
}

async function pair() {
  const world = new Simulation();
  const [there, here] = await world.form(2);
  const paid: number[] = [];
  class Shop extends DistributedActor.with("block", "pay") {
    block(): Promise<void> {
      return new Promise((resolve) => world.clock.schedule(500, resolve));
    }

    pay(amount: number): number {
      paid.push(amount);
      return amount;
    }
  }
  const shop = here.resolve(Shop, String(there.spawn(Shop)));
  const own = here.resolve(Shop, String(here.spawn(Shop)));
  return { world, here, there, shop, own, paid, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

describe("a channel that has been in use for long", () => {
  const BORDERS = [28, 31, 32, 35].flatMap((bits) => [[bits, "shop"] as const, [bits, "own"] as const]);

  it.each(BORDERS)("responds to calls across the number 2^%i, and drops those that time out (%s)", async (bits, to) => {
    await using nodes = await pair();
    using _age = skipNumbers(2 ** bits - 50);
    const { paid, world } = nodes;
    const amounts = Array.from({ length: 100 }, (_, at) => at);
    const blocked = nodes[to].block();
    const outcomes = amounts.map((amount) =>
      withOptions(nodes[to], { timeoutMs: amount % 2 === 0 ? 5_000 : 100 })
        .pay(amount)
        .catch((error) => error.code),
    );
    await world.clock.settle(blocked);
    const expected = amounts.map((amount) => (amount % 2 === 0 ? amount : "TIMED_OUT"));
    expect(await world.clock.settle(Promise.all(outcomes))).toEqual(expected);
    expect(paid).toEqual(amounts.filter((amount) => amount % 2 === 0));
  });

  it.each([10_000, 2 ** 31 - 2])("is followed by one whose frames count as new, after %i epochs", async (epoch) => {
    await using nodes = await pair();
    const { here, paid, shop, there, world } = nodes;
    const peers = Reflect.get(actorsOf(here), "peers") as Peers;
    await world.clock.settle(shop.pay(1));
    const { outgoing } = peers.to(there.cluster.self) ?? expect.unreachable();
    outgoing.epoch = epoch;
    outgoing.renew();
    await world.clock.settle(shop.pay(2));
    peers.lose(there.cluster.self.id);
    shop.pay(3).catch(() => {});
    await world.clock.advance(100);
    expect(paid).toEqual([1, 2, 3]);
  });

  it("leaves the next epoch to the next channel, also where epochs wrap around", () => {
    const last = 2 ** 32 - 1;
    expect([epochAfter(last - 5, last), epochAfter(last, 3), epochAfter(3, last)]).toEqual([0, 4, 3]);
  });
});
