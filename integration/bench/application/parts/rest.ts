import { setTimeout as pause } from "node:timers/promises";
import { Table } from "../../lib/table.ts";
import { startPostgres } from "../databases/postgres.ts";
import { Fleet, SMALL_HEAP } from "../fleet.ts";
import { Phases } from "../phases.ts";
import { judgeFailures } from "../report.ts";
import { TYPES } from "../shop.ts";
import { Traffic } from "../traffic.ts";

/** Long enough for idle connections to close. */
const SETTLE_MS = 15_000;

/** What the database sees of nodes that run a few keys of each type, and get no requests. */
export async function rest(sizes: readonly number[], seconds: number): Promise<void> {
  console.log("\nrest, postgres");
  await using database = await startPostgres();
  await using fleet = new Fleet(database, "rollcall", { quota: 0, grace: 10, flags: SMALL_HEAP });
  const traffic = new Traffic(fleet);
  const phases = new Phases(database, fleet, traffic);
  const table = new Table("nodes at rest", ["connections", "transactions/s", "WAL B/s", "% of a core", "heap MB"]);
  const read = async () => ({
    transactions: await database.select(
      "xact_commit + xact_rollback FROM pg_stat_database WHERE datname = current_database()",
    ),
    wal: await database.select("pg_current_wal_insert_lsn() - '0/0'"),
    processor: (await phases.counters()).nodesUs / 1e4,
  });
  for (const size of sizes.toSorted((a, b) => a - b)) {
    await phases.measure(`growth to ${size}`, () => fleet.growTo(size).then(() => traffic.readAll(10 * TYPES)));
    // The rest is no phase, because the samples of a phase would count as transactions.
    console.log(`  resting for ${SETTLE_MS / 1_000 + seconds} s`);
    await pause(SETTLE_MS);
    const [before, after] = [await read(), await pause(seconds * 1_000).then(read)];
    const rates = (["transactions", "wal", "processor"] as const).map((name) => (after[name] - before[name]) / seconds);
    table.row(`${size}`, [await database.connections(), ...rates, await fleet.heapMb()]);
  }
  table.print();
  judgeFailures("rest", phases.all);
}
