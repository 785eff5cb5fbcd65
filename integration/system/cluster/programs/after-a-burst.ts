/** Lets many calls wait for a store, and then makes quick ones. Prints how many bytes each of those leaves in the old generation. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { GCProfiler, type HeapSpaceStatistics } from "node:v8";
import { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { systemClock } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { SimulatedStore } from "@rollcall/testkit";

const CALLERS = 64;
const READS = 2_000;

class Counter extends DistributedActor.with("read", "write") {
  read(): number | undefined {
    return this.context.storage.get<number>("count");
  }

  write(count: number): void {
    this.context.storage.set("count", count);
  }
}

await using store = new SimulatedStore({ clock: systemClock }).connect();
await using system = await ClusterSystem.start("burst", (settings) => {
  settings.node.port = 0;
  settings.leadership.minimumMembers = 1;
  settings.actors.callTimeoutMs = 60_000;
});
const counters = entities(system).host("counter", { actor: Counter, store });
await system.cluster.joined();

for (let burst = 0; burst < 3; burst++) {
  await Promise.all(Array.from({ length: 20_000 }, (_, at) => counters.get(`${burst}-${at % 100}`).write(at)));
}

const read = () =>
  Promise.all(
    Array.from({ length: CALLERS }, async (_, caller) => {
      for (let count = 0; count < READS; count++) await counters.get(`0-${caller}`).read();
    }),
  );
await read();
const profiler = new GCProfiler();
profiler.start();
await read();
await nextTurn();

const old = (heap: { heapSpaceStatistics: HeapSpaceStatistics[] }) =>
  heap.heapSpaceStatistics.find(({ spaceName }) => spaceName === "old_space")?.spaceUsedSize ?? Number.NaN;
const scavenges = profiler.stop().statistics.filter(({ gcType }) => gcType === "Scavenge");
const promoted = scavenges.reduce((sum, { afterGC, beforeGC }) => sum + old(afterGC) - old(beforeGC), 0);
console.log(scavenges.length === 0 ? Number.NaN : Math.round(promoted / CALLERS / READS));
