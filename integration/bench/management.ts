/**
 * Measures how long the management of one node takes to answer a read; the benchmark `metrics` measures a scrape. The
 * other members are real nodes on a simulated network, in the same process. The requests come over a real connection,
 * and their client runs in this process, too. Also measures the start of the command `rollcall`.
 */

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { ClusterSystem } from "@rollcall/cluster";
import { managementHandler } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { benchmark } from "./lib/benchmark.ts";
import { ownProcessorUs } from "./lib/clock.ts";
import { number } from "./lib/options.ts";
import { median, percentile } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { verdicts } from "./lib/verdicts.ts";
import { measureCommandStart } from "./management/command-start.ts";

/** The limit for the median of the processor time, which other work on the machine hardly changes, in milliseconds. */
const LIMIT_MS = 5;
/** The first is the floor: almost all of its time is that of the connection and of the client. */
const ROUTES = ["/live", "/members", "/explain"] as const;

const OPTIONS = {
  members: number("size of the cluster", { usual: 100, quick: 10, least: 2, most: 1_000 }),
  requests: number("requests to each route, one after the other", { usual: 500, quick: 100, least: 10 }),
};

await benchmark(OPTIONS, async ({ members, requests }) => {
  await using world = new SimulatedCluster({ discovery: true });
  const systems = await Promise.all(Array.from({ length: members }, () => world.start()));
  await world.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: members }))));
  const [system] = systems as [ClusterSystem];
  const server = createServer(managementHandler(system, { requireToken: false }));
  await once(server.listen(0, "127.0.0.1"), "listening");
  await measure(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, members, requests);
  await measureCommandStart();
});

async function measure(url: string, members: number, requests: number): Promise<void> {
  const table = new Table(`${members} members`, ["median ms", "p99 ms", "processor ms", "bytes"]);
  const processor = new Map<string, number>();
  for (const route of ROUTES) {
    const times: number[] = [];
    const used: number[] = [];
    let bytes = 0;
    // The first tenth warms up.
    for (let request = -requests / 10; request < requests; request++) {
      const [begun, before] = [performance.now(), ownProcessorUs()];
      bytes = (await (await fetch(url + route)).arrayBuffer()).byteLength;
      if (request < 0) continue;
      times.push(performance.now() - begun);
      used.push((ownProcessorUs() - before) / 1_000);
    }
    processor.set(route, median(used));
    table.row(route, [median(times), percentile(times, 0.99), median(used), bytes]);
  }
  table.print();
  console.log();
  for (const [route, ms] of processor) verdicts.atMost(`${route}, processor time`, ms, LIMIT_MS, " ms");
}
