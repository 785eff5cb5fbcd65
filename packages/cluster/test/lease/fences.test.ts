import type { Clock } from "@rollcall/core";
import { quietLogger } from "@rollcall/membership/internal";
import { SimulatedLeases, seededRandom, VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { Fences } from "../../src/lease/fences.js";

it("owners stop waiting for a registry that fails, even if the timer fires early", async () => {
  const virtual = new VirtualClock();
  // Timers of Node.js count whole milliseconds.
  const clock: Clock = {
    now: () => virtual.now(),
    schedule: (delayMs, callback) => virtual.schedule(delayMs > 1 ? delayMs - 0.5 : delayMs, callback),
  };
  const lease = { name: "mine", ttlMs: 1_000, acquire: () => Promise.reject(new Error("out of order")) };
  const fences = new Fences({ lease, key: "fence", clock, random: () => 0.5, logger: quietLogger });
  const floors: unknown[] = [];
  fences.onChange(() => floors.push(fences.floor()));
  fences.renew();
  await virtual.advance(3_000);
  fences.stop();
  expect(floors).toEqual([undefined]);
});

it("fourteen nodes that ask at once get their tokens without a backoff", async () => {
  const [clock, random, tripMs] = [new VirtualClock(), seededRandom(1), 10];
  const leases = new SimulatedLeases({ clock, random, lagMs: [tripMs, tripMs] });
  const context = { key: "fence", clock, random, logger: quietLogger };
  const nodes = Array.from({ length: 14 }, () => new Fences({ ...context, lease: leases.lease(clock) }));
  for (const { renew } of nodes) renew();
  await clock.advance(nodes.length * tripMs);
  const floors = new Set(nodes.map(({ floor }) => floor()));
  for (const fences of nodes) fences.stop();
  expect([...floors]).toEqual(nodes.map(() => expect.any(Number)));
});

it.each([
  [2 ** 33 - 2, (2 ** 33 - 2) * 2 ** 20],
  [2 ** 33 - 1, undefined],
])("the token %d gives the floor %s, so that each fence is a safe integer", async (token, floor) => {
  const [clock, random] = [new VirtualClock(), seededRandom(1)];
  const real = new SimulatedLeases({ clock, random }).lease(clock);
  const acquire: typeof real.acquire = async (...request) => {
    const held = await real.acquire(...request);
    return held && Object.create(held, { token: { value: token }, release: { value: () => held.release() } });
  };
  const lease = { name: "old", ttlMs: real.ttlMs, acquire };
  const fences = new Fences({ lease, key: "fence", clock, random, logger: quietLogger });
  fences.renew();
  await clock.advance(3_000);
  expect([fences.floor(), fences.problem]).toEqual([floor, floor ? undefined : expect.stringContaining("too high")]);
  fences.stop();
});
