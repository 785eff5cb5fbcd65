import { createServer } from "node:http";
import { join } from "node:path";
import { DistributedActor } from "@rollcall/cluster/actors";
import { systemClock } from "@rollcall/core";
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

class Tickets extends DistributedActor.with("next") {
  next(): number {
    const number = (this.context.storage.get<number>("last") ?? 0) + 1;
    this.context.storage.set("last", number);
    return number;
  }
}

it("with fake timers, a node starts, stores a write and shuts down", async () => {
  const path = join(temporaryFolder("fake-timers", onTestFinished), "shop.db");
  const { system } = await node((settings) => {
    settings.backend = sqliteBackend({ path, timeoutMs: AMPLE_MS });
    settings.actors.callTimeoutMs = AMPLE_MS;
  });
  expect(await entities(system).host("tickets", { actor: Tickets, store: true }).get("desk").next()).toBe(1);
  const server = createServer();
  await listen(server);
  expect(await shutdownOf(system, { servers: [server] }).stop()).toMatchObject({ reason: "left" });
});

it("with fake timers, a simulated node stores a write", async () => {
  await using world = new SimulatedCluster({ backend: true });
  const tickets = entities(await world.start()).host("tickets", { actor: Tickets, store: true });
  expect(await world.clock.settle(tickets.get("desk").next())).toBe(1);
});

it("fake timers do not advance the clock of the system", () => {
  const [before, ring] = [systemClock.now(), vi.fn()];
  const timer = systemClock.schedule(1, ring);
  vi.advanceTimersByTime(3_600_000);
  timer.cancel();
  expect(ring).not.toHaveBeenCalled();
  expect(systemClock.now() - before).toBeLessThan(3_600_000);
});
