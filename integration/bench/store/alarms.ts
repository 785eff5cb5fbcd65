import { fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { createStoreTablesSql } from "@rollcall/postgres";
import pg from "pg";
import { ask, endAll } from "../lib/children.ts";
import { median } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import type { Verdicts } from "../lib/verdicts.ts";
import type { AlarmsRequest } from "./alarms-node.ts";

const PROGRAM = fileURLToPath(new URL("alarms-node.ts", import.meta.url));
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
export async function measureAlarms(url: string, plan: AlarmsPlan, verdicts: Verdicts): Promise<void> {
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

  const times = { none: [] as number[], many: [] as number[] };
  for (let round = 0; round < rounds; round++) {
    for (const prefix of round % 2 === 0 ? (["none", "many"] as const) : (["many", "none"] as const)) {
      const child = fork(PROGRAM, [url, prefix]);
      times[prefix].push(await ask<number>(child, { kind: "start" }).finally(() => endAll([child])));
      // The next node would wait for the tenure of the killed one, which would hide the cost of the alarms.
      await database.query(`DELETE FROM ${prefix}_states WHERE collection = 'bench/$/tenures'`);
    }
  }
  const starts = new Table("start until the first confirmed write", ["ms"]);
  starts.row("no alarms", [median(times.none)]);
  starts.row(`${stored} alarms`, [median(times.many)]);
  starts.print();
  const ratio = median(times.many.map((ms, round) => ms / (times.none[round] ?? Number.NaN)));
  verdicts.atMost(`a start with ${stored} alarms`, ratio, 1.1, " × the time without");

  await insert(Date.now() + LEAD_MS, firing);
  const child = fork(PROGRAM, [url, "many"]);
  ends.defer(() => endAll([child]));
  await ask(child, { kind: "start" });
  const request: AlarmsRequest = { kind: "await", count: firing, withinMs: LEAD_MS + firing + 30_000 };
  const late = (await ask<number[]>(child, request)).sort((one, other) => one - other);
  const share = (part: number) => late[Math.round(part * (late.length - 1))] ?? Number.NaN;
  const table = new Table("1,000 alarms a second", ["least", "median", "99 %", "most"]);
  table.row("late by ms", [0, 0.5, 0.99, 1].map(share));
  table.print();
  verdicts.isSo(`${late.length} of ${firing} alarms have fired`, late.length === firing);
  verdicts.atMost("the latest alarm", share(1), 1_000, " ms");
}
