import { createStoreTablesSql } from "@rollcall/postgres";
import pg from "pg";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { percentile } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";
import type * as Node from "./alarms-node.ts";

const NODE = new URL("alarms-node.ts", import.meta.url);
const HOUR_MS = 3_600_000;
/** From storing the alarms that fire until the first one is due. A node starts meanwhile. */
const LEAD_MS = 4_000;

export interface AlarmsPlan {
  /** The number of alarms in the table, and of those that fire during the measurement. */
  readonly stored: number;
  readonly firing: number;
  readonly rounds: number;
}

/** Each alarm belongs to an entity of its own that does not run. One is due in each millisecond. */
export async function measureAlarms(url: string, plan: AlarmsPlan): Promise<void> {
  const { firing, rounds, stored } = plan;
  await using ends = new AsyncDisposableStack();
  const database = new pg.Client(url);
  await database.connect();
  ends.defer(() => database.end());
  const insert = (from: number, count: number) =>
    database.query(`
      WITH alarms AS (INSERT INTO many_alarms SELECT 'bench/reminder', md5(at::text) || '-' || at, 'remind', at, at % 1024
        FROM generate_series(${from}, ${from + count - 1}) AS at RETURNING collection, key)
      INSERT INTO many_states SELECT collection, key, 1 FROM alarms`);
  for (const tablePrefix of ["none", "many"]) await database.query(createStoreTablesSql({ tablePrefix }));
  await insert(Date.now() + HOUR_MS, stored);
  await database.query("CHECKPOINT");

  await using processes = new Processes();
  const starts = await inTurns({ "no alarms": "none", [`${stored} alarms`]: "many" }, rounds, async (prefix) => {
    const node = processes.fork<typeof Node>(NODE);
    const ms = await node.call.start(url, prefix);
    await node.end();
    // The next node would wait for the tenure of the last one, which would hide the cost of the alarms.
    await database.query(`DELETE FROM ${prefix}_states WHERE collection = 'bench/$/tenures'`);
    return { ms };
  });
  starts.print("start until the first confirmed write", { ms: "ms" });
  const ratio = starts.ratio(`${stored} alarms`, "no alarms", "ms");
  verdicts.atMost(`a start with ${stored} alarms`, ratio, 1.1, " × the time without");

  await insert(Date.now() + LEAD_MS, firing);
  const node = processes.fork<typeof Node>(NODE);
  await node.call.start(url, "many");
  const late = await node.call.awaitAlarms(firing, LEAD_MS + firing + 30_000);
  const share = (part: number) => percentile(late, part);
  const table = new Table("1,000 alarms a second", ["least", "median", "99 %", "most"]);
  table.row("late by ms", [0, 0.5, 0.99, 1].map(share));
  table.print();
  verdicts.isSo(`${late.length} of ${firing} alarms have fired`, late.length === firing);
  verdicts.atMost("the latest alarm", share(1), 1_000, " ms");
}
