/** Measures an application with 30 types, lists, alarms and keyed calls, on PostgreSQL and with a heap of 256 MB. */
import { setTimeout as pause } from "node:timers/promises";
import pg from "pg";
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { Fleet } from "./application/fleet.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, numbers, someOf } from "./lib/options.ts";
import { inTurns } from "./lib/rounds.ts";
import { spread } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { verdicts } from "./lib/verdicts.ts";

const TYPES = 30;
const OPTIONS = {
  only: someOf("parts to run", ["life", "deploy", "rest"]),
  seconds: number("of load", { usual: 600, quick: 20 }),
  rate: number("calls a second of each node", { usual: 200 }),
  keys: number("of all types together", { usual: 150_000, quick: 15_000 }),
  running: numbers("keys that run during the deploys that are compared", { usual: [3_000, 30_000], quick: [3_000] }),
  rounds: number("of those deploys", { usual: 5, quick: 1 }),
  quick: flag("20 seconds of load, and fewer keys"),
};

/** Three nodes start, carry a load, are replaced, and lose a node. */
async function life(url: string, keys: number, seconds: number, rate: number): Promise<void> {
  await using fleet = new Fleet(url, { types: TYPES, keys });
  const table = new Table("", ["s", "calls", "failed", "p99 ms", "slowest ms", "block ms", "heap MB", "peak RSS MB"]);
  const writes = { least: 0, most: 0 };
  const phase = async (name: string, work: () => Promise<unknown>) => {
    const begun = performance.now();
    await work();
    const took = (performance.now() - begun) / 1_000;
    const { added, blockedMs, calls, failures, maybeAdded, p99Ms, peakRssMb, slowestMs } = await fleet.take();
    table.row(name, [took, calls, failures.length, p99Ms, slowestMs, blockedMs, await fleet.heapMb(), peakRssMb]);
    writes.least += added;
    writes.most += added + maybeAdded;
    if (name !== "crash") verdicts.isSo(`${name}: ${failures[0] ?? "no call fails"}`, failures.length === 0);
    verdicts.atMost(`${name}: peak RSS`, peakRssMb, 512, " MB");
  };
  // The load pauses between the phases, because the garbage collections that measure the heap would delay its calls.
  const loaded = (work: () => Promise<unknown>) => async () => {
    await fleet.load(rate);
    await work();
    await fleet.load(0);
  };
  const crash = () => fleet.endOldest("kill").then(() => fleet.add("2"));
  await phase("start", () => Promise.all([fleet.add(), fleet.add(), fleet.add()]));
  await phase(
    "load",
    loaded(() => pause(seconds * 1_000)),
  );
  await phase(
    "deploy",
    loaded(() => fleet.deploy("2").then(() => pause(20_000))),
  );
  await phase(
    "crash",
    loaded(() => crash().then(() => pause(20_000))),
  );
  await phase("read all keys", async () => {
    const sum = await fleet.callAll();
    verdicts.isSo(
      `${writes.least} writes were confirmed, and ${sum} are stored`,
      writes.least <= sum && sum <= writes.most,
    );
  });
  table.print();
}

/** The processor time from the start of the first new node until all keys run again. */
async function deployMs(url: string, types: number, keys: number): Promise<number> {
  await using fleet = new Fleet(url, { types, keys });
  await Promise.all([fleet.add(), fleet.add(), fleet.add()]);
  await fleet.callAll("add");
  await fleet.take();
  const before = await fleet.processorMs();
  await fleet.load(20);
  await fleet.deploy("2");
  await fleet.load(0);
  const [movedMs, { blockedMs, failures }] = [(await fleet.processorMs()) - before, await fleet.take()];
  await fleet.callAll();
  verdicts.isSo(`${types} types, ${keys} keys: ${failures[0] ?? "no call fails"}`, failures.length === 0);
  verdicts.report("longest block of an event loop", blockedMs, " ms");
  verdicts.report("processor time until the last old node has left", movedMs, " ms");
  return (await fleet.processorMs()) - before;
}

/** What the database sees of nodes that run a few keys of each type, and get no calls. */
async function rest(url: string, seconds: number): Promise<void> {
  await using fleet = new Fleet(url, { types: TYPES, keys: 10 * TYPES });
  const table = new Table("nodes at rest", ["connections", "transactions/s", "WAL B/s", "% of a core", "heap MB"]);
  const client = new pg.Client(url);
  await client.connect();
  const read = async () => {
    const { rows } = await client.query<Record<"connections" | "transactions" | "wal", number>>(
      `SELECT numbackends - 1 AS connections, (xact_commit + xact_rollback)::float AS transactions,
        (pg_current_wal_insert_lsn() - '0/0')::float AS wal FROM pg_stat_database WHERE datname = current_database()`,
    );
    return { ...(rows[0] as (typeof rows)[0]), processor: (await fleet.processorMs()) / 10 };
  };
  for (const size of [1, 3, 6]) {
    while (fleet.nodes.length < size) await fleet.add();
    await fleet.callAll();
    await pause(15_000);
    const [before, after] = [await read(), await pause(seconds * 1_000).then(read)];
    const rates = (["transactions", "wal", "processor"] as const).map((name) => (after[name] - before[name]) / seconds);
    table.row(`${size}`, [after.connections, ...rates, await fleet.heapMb()]);
  }
  await client.end();
  table.print();
}

await benchmark(OPTIONS, async ({ keys, only = ["life", "deploy", "rest"], rate, rounds, running, seconds }) => {
  await using server = await PostgresServer.start(await findPostgres(), { fsync: "on" });
  if (only.includes("rest")) await rest(server.url(), Math.min(seconds, 60));
  for (const count of only.includes("deploy") ? running : []) {
    const measure = async (types: number) => ({ ms: await deployMs(server.url(), types, count) });
    const measured = await inTurns({ one: 1, many: TYPES }, rounds, measure);
    measured.print(`${count} keys`, { "processor ms": "ms" });
    const title = `processor time of a deploy with ${TYPES} types (rounds: ${spread(measured.ratios("many", "one", "ms"))})`;
    verdicts.atMost(title, measured.ratio("many", "one", "ms"), 2, " × one type");
  }
  if (only.includes("life")) await life(server.url(), keys, seconds, rate);
});
