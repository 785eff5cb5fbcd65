import { lease } from "@rollcall/cluster";
import { inMemoryLease, LeaseStore } from "@rollcall/core/lease";
import { SimulatedCluster, SimulatedLeases, seededRandom, VirtualClock } from "@rollcall/testkit";
import { expect, it } from "vitest";

function registry() {
  const clock = new VirtualClock();
  const leases = new SimulatedLeases({ clock, random: seededRandom(1) });
  const acquire = (host: string) =>
    clock.settle(
      leases
        .lease(clock, host)
        .acquire("key", { owner: host })
        .then(
          (held) => held ?? "taken",
          (error) => error.code,
        ),
    );
  return { clock, leases, acquire };
}

it("a registry gives a key to one node at a time, and again after its clock has jumped", async () => {
  const { acquire, leases } = registry();
  expect(await acquire("a")).toMatchObject({ owner: "a", token: 1 });
  expect(await acquire("b")).toBe("taken");
  leases.store.moveClock(15_000);
  expect(await acquire("b")).toMatchObject({ owner: "b", token: 2 });
});

it("nodes that are cut off get no answer, and others do", async () => {
  const { acquire, leases } = registry();
  leases.cutOff(["a"]);
  expect(await acquire("a")).toBe("TIMED_OUT");
  expect(await acquire("b")).toMatchObject({ owner: "b" });
});

it("a lease whose answer was lost is free again soon", async () => {
  const { acquire, clock, leases } = registry();
  leases.loseAnswers(1);
  expect(await acquire("a")).toBe("UNAVAILABLE");
  leases.recover();
  await clock.advance(5_000);
  expect(await acquire("b")).toMatchObject({ owner: "b" });
});

it("a lease of inMemoryLease expires after its node was killed, although it runs on the clock of the world", async () => {
  await using world = new SimulatedCluster();
  const { clock } = world;
  const store = new LeaseStore(clock);
  const start = () =>
    world.start({ configure: (settings) => void Object.assign(settings, { lease: inMemoryLease({ store, clock }) }) });
  const [holder, standby] = [await start(), await start()];
  await clock.settle(lease(holder, "billing"));
  world.kill(holder);
  const killedAt = clock.now();
  await (await clock.settle(lease(standby, "billing"), 60_000)).release();
  expect(clock.now() - killedAt).toBeGreaterThanOrEqual(inMemoryLease().ttlMs);
});
