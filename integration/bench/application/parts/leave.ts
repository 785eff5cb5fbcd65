import { setTimeout as pause } from "node:timers/promises";
import { Table } from "../../lib/table.ts";
import type { Database } from "../databases/database.ts";
import { startDatabase } from "../databases/start.ts";
import { type Container, Fleet } from "../fleet.ts";
import { Phases } from "../phases.ts";
import { judgeFailures } from "../report.ts";
import { type DatabaseKind, DRAIN_MS } from "../shop.ts";
import { STORED_ACCOUNTS } from "../stored-accounts.ts";
import { Traffic } from "../traffic.ts";

const SETTLE_MS = 1_200;

interface Options extends Container {
  readonly database: DatabaseKind;
  /** The running keys of each node, for each row. */
  readonly running: readonly number[];
}

/** How the time from `SIGTERM` to the exit grows with the running keys, if one node leaves and if all nodes stop. */
export async function leave(nodes: number, options: Options): Promise<void> {
  const title = `leave, ${nodes} nodes, ${options.database}`;
  console.log(`\n${title}`);
  await using database = await startDatabase(options.database);
  await STORED_ACCOUNTS.rollcall.create(database, [...Array(nodes * Math.max(...options.running)).keys()]);
  await database.settle?.();
  await using fleet = new Fleet(database, "rollcall", options);
  const traffic = new Traffic(fleet);
  const phases = new Phases(database, fleet, traffic);
  const table = new Table("running keys of a node", ["one leaves, s", "its processor ms", "all stop, s", "bad exits"]);
  for (const keys of options.running) {
    const prepare = async () => {
      await fleet.growTo(nodes);
      await traffic.readAll(nodes * keys);
      await locksSettled(database);
    };
    const measure = async (name: string, stop: () => Promise<void>) => {
      await phases.measure(`${keys} keys, start`, () => fleet.withoutQuota(prepare));
      return phases.measure(`${keys} keys, ${name}`, stop);
    };
    const one = await measure("one leaves", () => fleet.stop(1));
    const all = await measure("all stop", () => fleet.stop());
    table.row(`${keys}`, [one.leaveSeconds, one.leaveUs / 1_000, all.leaveSeconds, one.badExits + all.badExits]);
  }
  table.print();
  console.log(`The times include a drain of ${DRAIN_MS / 1_000} s. The grace period is ${options.grace} s.`);
  judgeFailures(title, phases.all);
}

/** After many first calls, nodes lock further shards ahead. That work would otherwise fall into the leave. */
export async function locksSettled(database: Database): Promise<void> {
  let before: number;
  do {
    before = await database.lockRows();
    await pause(SETTLE_MS);
  } while ((await database.lockRows()) !== before);
}
