import { once } from "node:events";
import { createServer } from "node:http";
import { performance } from "node:perf_hooks";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { TEST_ISOLATION } from "@rollcall/cluster/internal";
import { gracefulShutdown } from "@rollcall/cluster/shutdown";
import type { Backend } from "@rollcall/core/backend";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { mongodbBackend } from "@rollcall/mongodb";
import { mysqlBackend } from "@rollcall/mysql";
import { postgresBackend } from "@rollcall/postgres";
import { sqliteBackend } from "@rollcall/sqlite";
import { isolateTests, SimulatedCluster } from "@rollcall/testkit";
import { afterEach, expect, it, vi } from "vitest";
import { DATABASES } from "./support/tutorial-databases.ts";

class Counter extends DistributedActor.with("add", "nothing") {
  add(): number {
    const { storage } = this.context;
    const count = (storage.get<number>("count") ?? 0) + 1;
    storage.set("count", count);
    storage.setAlarm("later", this.context.now() + 3_600_000);
    return count;
  }
  nothing(): void {}
  onAlarm(): void {}
}

function backendOf(name: string, url: string): Backend {
  const ofServer = { postgres: postgresBackend, mysql: mysqlBackend, mongodb: mongodbBackend }[name];
  return ofServer?.({ url, service: "the-same" }) ?? sqliteBackend({ path: url });
}

async function startNode(backend: Backend) {
  const system = await ClusterSystem.start("shop", (settings) => {
    settings.backend = backend;
    settings.node.port = 7337;
    settings.development = true;
  });
  return { system, counters: entities(system).host("counter", { actor: Counter, store: true }) };
}

/** As in a new process. */
const forgetIsolation = () => void Reflect.deleteProperty(globalThis, TEST_ISOLATION);
afterEach(forgetIsolation);

it.for(DATABASES)(
  "on $name, isolated tests delete their own records, and those of a killed run after a day",
  async ({ isAvailable, name, start }, { skip }) => {
    skip(!isAvailable);
    const backend = backendOf(name, await start());
    isolateTests();
    const killed = await startNode(backend);
    await killed.counters.get("a").add();
    forgetIsolation();

    const endTest = isolateTests();
    const [first, second] = [await startNode(backend), await startNode(backend)];
    expect([await first.counters.get("a").add(), await second.counters.get("a").add()]).toEqual([1, 2]);
    await Promise.all(Array.from({ length: 250 }, (_, key) => first.counters.get(`${key}`).nothing()));
    await endTest();
    await Promise.all([first.system.terminated, second.system.terminated]);
    expect(await killed.counters.get("a").add()).toBe(2);
    await killed.system.shutdown();

    const last = await startNode(backend);
    expect(await last.counters.get("a").add()).toBe(1);
    await last.system.shutdown();
    const inTwoDays = performance.timeOrigin + 48 * 3_600_000;
    using _ = vi.spyOn(performance, "timeOrigin", "get").mockReturnValue(inTwoDays);
    await endTest();

    await using open = backend.open({ system: "shop" });
    const collections = (await open.store?.collections?.()) as string[];
    const keys = await Promise.all(
      collections.map((collection) => open.store?.keys({ collection, from: "", limit: 1 })),
    );
    // MongoDB removes empty records after an hour.
    expect(name === "mongodb" ? keys.flat() : collections).toEqual([]);
  },
);

/** Once `isOn` is set, the next write to the journal fails, as when a node ends or the database is busy. */
function interruptible(backend: Backend, fault: { isOn: boolean }): Backend {
  return {
    name: backend.name,
    open(context) {
      const open = backend.open(context);
      const store = open.store as Store;
      const commit: Store["commit"] = async (writes, request) => {
        if (!fault.isOn || !writes[0]?.collection.endsWith("/journal")) return await store.commit(writes, request);
        fault.isOn = false;
        throw new Error("interrupted");
      };
      return { ...open, store: { ...store, commit } };
    },
  };
}

it.for(DATABASES.filter(({ name }) => name !== "mongodb"))(
  "on $name, an isolated test leaves no row of a load that was interrupted",
  async ({ isAvailable, name, start }, { skip }) => {
    skip(!isAvailable);
    const fault = { isOn: false };
    const backend = interruptible(backendOf(name, await start()), fault);
    const endTest = isolateTests();
    const { counters } = await startNode(backend);
    await counters.get("a").add();
    fault.isOn = true;
    await Promise.allSettled([counters.get("b").add()]);
    expect(fault.isOn).toBe(false);
    await endTest();

    await using open = backend.open({ system: "shop" });
    expect(await open.store?.collections?.()).toEqual([]);
  },
);

it("the end of an isolated test closes the servers of a graceful shutdown without a drain, and keeps the process", async () => {
  const endTest = isolateTests();
  const listeners = process.listenerCount("SIGTERM");
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  gracefulShutdown(await ClusterSystem.start("shop"), { servers: [server], graceMs: 3_600_000, drainMs: 600_000 });
  await endTest();
  expect([server.listening, process.listenerCount("SIGTERM")]).toEqual([false, listeners]);
});

it("an isolated test leaves simulated nodes as they are", async () => {
  isolateTests();
  await using world = new SimulatedCluster({ backend: true });
  expect((await world.start()).cluster.self).toMatchObject({ system: "simulated", host: "10.0.0.1" });
});
