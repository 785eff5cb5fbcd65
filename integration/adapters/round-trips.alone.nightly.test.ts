/**
 * A database that is far away costs a round trip for each request in a row. These tests count the requests, so the
 * time that a machine computes is no part of their results. `npm run bench -- distance` times the same calls.
 */
import { expect, it, onTestFinished } from "vitest";
import type { DatabaseKind } from "../bench/application/shop.ts";
import { costsOfCalls } from "../bench/distance/calls.ts";
import { startHostedServer } from "../bench/distance/hosted-servers.ts";
import { Nodes } from "../bench/distance/nodes.ts";
import { median } from "../bench/lib/statistics.ts";
import { isOfBusyMachine } from "../harness/busy-machine.ts";
import { DistantProxy } from "../harness/distant-proxy.ts";
import { mongodb } from "./mongodb/programs.ts";
import { mysql } from "./mysql/programs.ts";
import { postgres } from "./postgres/programs.ts";

type Call = keyof Awaited<ReturnType<typeof costsOfCalls>>;

const PROGRAMS = { postgres, mysql, mongodb };
const MOST_REQUESTS: Record<DatabaseKind, Record<Call, number>> = {
  postgres: { "cold shard": 3, "new key": 2, "warm write": 1, "two types": 1, "first receipt": 1, alarm: 1, send: 1 },
  mysql: { "cold shard": 11, "new key": 2, "warm write": 1, "two types": 1, "first receipt": 4, alarm: 4, send: 4 },
  mongodb: { "cold shard": 5, "new key": 3, "warm write": 1, "two types": 1, "first receipt": 1, alarm: 1, send: 1 },
};
const MOST_OF_FIRST_START = 45;
const MOST_OF_LATER_START = 20;
const CALL_ROUND_TRIP_MS = 40;
/**
 * A request then has no time for two logins. A start also computes much, and runs several chains of requests side by side.
 * If a round trip were shorter than those computations, the proxy would count two chains as one.
 */
const START_ROUND_TRIP_MS = 150;

async function distant(kind: DatabaseKind, roundTripMs: number) {
  const server = await startHostedServer(kind, onTestFinished);
  const proxy = await DistantProxy.start(server.port, roundTripMs, onTestFinished);
  return { proxy, database: { kind, url: await server.createDatabase(proxy.port) } };
}

for (const kind of ["postgres", "mysql", "mongodb"] as const) {
  it.skipIf(!PROGRAMS[kind])(`no call makes more requests in a row to ${kind} than its limit`, async () => {
    const { database, proxy } = await distant(kind, CALL_ROUND_TRIP_MS);
    await using nodes = new Nodes(database);
    const counts = await costsOfCalls(await nodes.start(), proxy, (work) => proxy.requestsInARow(work));
    for (const [call, count] of Object.entries(counts)) {
      expect.soft(count, call).toBeGreaterThan(0);
      expect.soft(count, call).toBeLessThanOrEqual(MOST_REQUESTS[kind][call as Call]);
    }
  });
}

it.skipIf(!postgres)("a node starts on an empty PostgreSQL that is 150 ms away, without a warning", async () => {
  const { database, proxy } = await distant("postgres", START_ROUND_TRIP_MS);
  await using nodes = new Nodes(database);
  const node = await nodes.load();
  expect.soft(await proxy.requestsInARow(node.start)).toBeLessThanOrEqual(MOST_OF_FIRST_START);
  expect((await node.call.warnings()).filter((warning) => !isOfBusyMachine(warning))).toEqual([]);
});

it.skipIf(!postgres)("a later start on PostgreSQL makes no more requests in a row than its limit", async () => {
  const { database, proxy } = await distant("postgres", START_ROUND_TRIP_MS);
  await using nodes = new Nodes(database);
  await (await nodes.start()).stop();
  const counts: number[] = [];
  // The parts of a node race for its first connections, and the order can add a request.
  while (counts.length < 5) {
    const node = await nodes.load();
    counts.push(await proxy.requestsInARow(node.start));
    await node.stop();
  }
  expect(median(counts), `the median of ${counts}`).toBeLessThanOrEqual(MOST_OF_LATER_START);
});
