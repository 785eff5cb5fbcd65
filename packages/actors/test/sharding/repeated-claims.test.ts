import { expect, it } from "vitest";
import type { OwnershipMachineContext } from "../../src/sharding/grants/machine-context.js";
import { OwnershipMachine } from "../../src/sharding/grants/ownership-machine.js";

it("a shard repeats its claim to a busy member less and less often, until the members change", () => {
  const sentAt: number[] = [];
  let now = 0;
  const machine = new OwnershipMachine({
    selfId: "self",
    name: "cart/0",
    retryMs: 500,
    restartMs: 0,
    states: { moves: (_name: string) => 0 } as OwnershipMachineContext["states"],
    mayTakeOver: () => true,
    precedes: () => false,
    send: (to) => void (to === "busy" && sentAt.push(now / 1_000)),
    start() {},
    stop() {},
  });
  const claimsUntil = (until: number, ...members: string[]) => {
    machine.review("self", new Set(members), now);
    for (; now < until; now += 100) machine.wake(now);
    return sentAt.splice(0);
  };
  expect(claimsUntil(30_100, "busy")).toEqual([0, 0.5, 1.5, 3.5, 7.5, 15.5, 23.5]);
  expect(claimsUntil(33_000, "busy", "new")).toEqual([30.1, 30.5, 31.5]);
});
