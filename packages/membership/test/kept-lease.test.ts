import { exponentialBackoff } from "@rollcall/core/adapter";
import { defineLease, inMemoryLease, type Lease, nextToken } from "@rollcall/core/lease";
import { expect, it } from "vitest";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { KeptLease } from "../src/lease/kept-lease.js";
import { quietLogger } from "../src/logging/logger.js";

it("a registry that is away is logged once, and the lease is held when it is back", async () => {
  const clock = new VirtualClock();
  const lease = inMemoryLease({ clock });
  lease.faults.before = () => {
    throw new Error("the registry is away");
  };
  const logged: string[] = [];
  const quiet = () => {};
  const logger = {
    debug: quiet,
    info: quiet,
    error: quiet,
    warn: (_: object, message: string) => logged.push(message),
  };
  const retry = exponentialBackoff({ initialMs: 100, maxMs: 1_000 });
  const kept = new KeptLease({ lease, key: "downing", owner: "a", clock, random: () => 0.5, logger, retry });
  kept.want(true);
  await clock.advance(60_000);
  expect([kept.standing.state, logged]).toEqual(["failed", ["a registry did not give a lease"]]);
  lease.faults.before = undefined;
  await clock.advance(2_000);
  expect(kept.standing.state).toBe("held");
  await clock.settle(kept.stop());
});

it("a lease that is lost before it arrives is released and requested again", async () => {
  const clock = new VirtualClock();
  const registry = inMemoryLease({ clock });
  const released: string[] = [];
  const release = async () => void released.push("lost");
  const lost = AbortSignal.abort(new Error("the process stood still"));
  const late = [{ key: "downing", owner: "a", token: 1, lost, release, [Symbol.asyncDispose]: release }];
  const lease: Lease = { ...registry, acquire: async (key, request) => late.pop() ?? registry.acquire(key, request) };
  const retry = exponentialBackoff({ initialMs: 100, maxMs: 1_000 });
  const context = { lease, key: "downing", owner: "a", clock, random: () => 0.5, logger: quietLogger, retry };
  const kept = new KeptLease(context);
  kept.want(true);
  await clock.advance(2_000);
  expect([kept.standing.state, released]).toEqual(["held", ["lost"]]);
  await clock.settle(kept.stop());
});

it("a decision gets its lease before the clock has passed the token, for which the program waits", async () => {
  const clock = new VirtualClock();
  const timeMs = Date.UTC(2030, 0);
  await using lease = defineLease({
    name: "calendar",
    clock,
    take: async (key) => ({ token: nextToken(timeMs), timeMs, handle: key }),
    renew: async () => true,
    give: async () => {},
  });
  const order: string[] = [];
  const retry = exponentialBackoff({ initialMs: 100, maxMs: 1_000 });
  const kept = new KeptLease({ lease, key: "first", owner: "a", clock, random: () => 0.5, logger: quietLogger, retry });
  kept.onChange = () => order.push(kept.standing.state);
  const acquired = lease.acquire("billing", { owner: "a" }).then(() => order.push("program"));
  kept.want(true);
  await acquired;
  expect(order).toEqual(["held", "program"]);
  await kept.stop();
});
