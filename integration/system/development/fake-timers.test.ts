import { createServer } from "node:http";
import { join } from "node:path";
import { DistributedActor } from "@rollcall/cluster/actors";
import { sleep, systemClock } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { SimulatedCluster } from "@rollcall/testkit";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { listen, node, shutdownOf } from "../shutdown/support.ts";

// Before the imports, as in a setup file.
vi.hoisted(() => vi.useFakeTimers());
afterAll(() => void vi.useRealTimers());

const AMPLE_MS = 100_000;

const rang = Promise.withResolvers<void>();

class Tickets extends DistributedActor.with("next") {
  next(): number {
    const number = (this.context.storage.get<number>("last") ?? 0) + 1;
    this.context.storage.set("last", number);
    this.context.storage.setAlarm("reset", this.context.now() + 3_600_000);
    return number;
  }

  onAlarm(): void {
    rang.resolve();
  }
}

it("with fake timers, a node starts, stores a write, fires an alarm when the time is advanced, and shuts down", async () => {
  const path = join(temporaryFolder("fake-timers", onTestFinished), "shop.db");
  const { system } = await node((settings) => {
    settings.backend = sqliteBackend({ path, timeoutMs: AMPLE_MS });
    settings.actors.callTimeoutMs = AMPLE_MS;
  });
  const desk = entities(system).host("tickets", { actor: Tickets, store: true }).get("desk");
  expect(await desk.next()).toBe(1);
  vi.advanceTimersByTime(3_600_000);
  await rang.promise;
  expect(await desk.next()).toBe(2);
  const server = createServer();
  await listen(server);
  expect(await shutdownOf(system, { servers: [server] }).stop()).toMatchObject({ reason: "left" });
});

it("a call gets its whole timeout if time has passed since the previous call of the same turn", async () => {
  class Door extends DistributedActor.with("look", "wait") {
    look(): void {}
    wait(): Promise<void> {
      return sleep(systemClock, 50);
    }
  }
  const { system } = await node((settings) => {
    settings.actors.callTimeoutMs = AMPLE_MS;
  });
  const door = system.spawn(Door);
  await door.look();
  await door.look();
  vi.advanceTimersByTime(2 * AMPLE_MS);
  await expect(door.wait()).resolves.toBeUndefined();
});

it("with fake timers, a simulated node stores a write", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const tickets = entities(await world.start()).host("tickets", { actor: Tickets, store: true });
  expect(await world.clock.settle(tickets.get("desk").next())).toBe(1);
});

it("one jump of the fake timers runs a repeating timer only once", () => {
  const repeat = vi.fn(() => {
    timer = systemClock.schedule(1_000, repeat);
  });
  let timer = systemClock.schedule(1_000, repeat);
  vi.advanceTimersByTime(60_000);
  timer.cancel();
  expect(repeat).toHaveBeenCalledOnce();
});

it("fake timers advance the clock of the system, which does not go back with the real timers", () => {
  const [before, ring] = [systemClock.now(), vi.fn()];
  systemClock.schedule(3_600_000, ring);
  vi.advanceTimersByTime(3_600_000);
  expect(ring).toHaveBeenCalledOnce();
  const after = systemClock.now();
  expect(after - before).toBeGreaterThanOrEqual(3_600_000);
  vi.useRealTimers();
  expect(systemClock.now()).toBeGreaterThanOrEqual(after);
});
