import { setTimeout as pause } from "node:timers/promises";
import { Table } from "../../lib/table.ts";
import { verdicts } from "../../lib/verdicts.ts";
import { startDatabase } from "../databases/start.ts";
import { type Container, Fleet, SMALL_HEAP } from "../fleet.ts";
import { Phases } from "../phases.ts";
import { judgeFailures } from "../report.ts";
import type { DatabaseKind } from "../shop.ts";
import { STORED_ACCOUNTS } from "../stored-accounts.ts";
import { Traffic } from "../traffic.ts";
import { richWorkload } from "../workloads.ts";

/** Long enough for the takeover of a killed node's keys. */
const RECOVERY_MS = 20_000;

interface Options extends Container {
  readonly database: DatabaseKind;
  readonly keys: number;
  readonly rate: number;
  readonly seconds: number;
  /** In seconds. */
  readonly after: number;
}

/** The memory of three small nodes that start, carry a load, are replaced, and lose a node. */
export async function life({ after, database: kind, grace, keys, quota, rate, seconds }: Options): Promise<void> {
  console.log(`\nlife, ${kind}`);
  await using database = await startDatabase(kind);
  await using fleet = new Fleet(database, "rollcall", { quota, grace, flags: SMALL_HEAP });
  const traffic = new Traffic(fleet);
  const phases = new Phases(database, fleet, traffic);
  const table = new Table("life", ["s", "requests", "failed", "p99 ms", "heap MB", "peak RSS MB"]);
  // The load pauses between the phases, because the garbage collections that measure the heap would delay its requests.
  const measure = async (name: string, work: () => Promise<unknown>) => {
    const phase = await phases.measure(name, work);
    table.row(name, [phase.seconds, phase.requests, phase.failed, phase.p99Ms, await fleet.heapMb(), phase.peakRssMb]);
  };
  const loaded = (name: string, during: () => Promise<unknown>) =>
    measure(name, () => traffic.load(richWorkload(keys), rate, during));
  await measure("start", () => fleet.growTo(3));
  await loaded("load", () => pause(seconds * 1_000));
  await loaded("deploy", () => fleet.deploy("2").then(() => pause(after * 1_000)));
  await loaded("crash", async () => {
    await fleet.kill(1);
    await fleet.add("2");
    await pause(RECOVERY_MS);
  });
  await measure("read all keys", () => fleet.withoutQuota(() => traffic.readAll(keys)));
  await fleet.kill();

  table.print();
  const excused = phases.all.map((phase) => (phase.name === "crash" ? { ...phase, requests: 0, failed: 0 } : phase));
  judgeFailures("life, apart from the crash", excused);
  verdicts.atMost("life: peak RSS", Math.max(...phases.all.map(({ peakRssMb }) => peakRssMb)), 512, " MB");
  await traffic.judgeWrites("life", (accounts) => STORED_ACCOUNTS.rollcall.counts(database, accounts));
}
