import { readFile } from "node:fs/promises";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { startNode } from "./documents.ts";

const [ROUNDS, CALLS] = [5, 200];
/** The calls of each candidate between the two measurements. */
const BETWEEN = 3_000;

class Cart extends DistributedActor.with("read", "write") {
  read(): unknown {
    return this.context.storage.get("items");
  }

  write(): void {
    this.context.storage.set("items", 1);
  }
}

/** The processor time of the database for the first call of a key, before and during a long transaction. */
export async function measureLoads(url: string): Promise<void> {
  await using ends = new AsyncDisposableStack();
  const pool = ends.adopt(new pg.Pool({ connectionString: url }), (each) => each.end());
  const store = ends.use(postgresStore({ url, tablePrefix: "loads" }));
  const system = ends.adopt(await startNode(), (each) => each.shutdown());
  const carts = entities(system).host("cart", { actor: Cart, store });
  await system.cluster.joined();
  await pool.query("CREATE TABLE carts (key text PRIMARY KEY, items text)");
  let keys = 0;
  const candidates = {
    upsert: () => pool.query("INSERT INTO carts VALUES ($1) ON CONFLICT (key) DO UPDATE SET items = NULL", [keys++]),
    "read of a missing key": () => carts.get(`missing-${keys++}`).read(),
    "first write": () => carts.get(`new-${keys++}`).write(),
  };
  const measure = (calls: number) => async (call: () => Promise<unknown>) => {
    const before = await processorNs(pool);
    for (let made = 0; made < calls; made++) await call();
    const spent = [...(await processorNs(pool))].map(([pid, ns]) => Math.max(0, ns - (before.get(pid) ?? 0)));
    return { us: spent.reduce((sum, ns) => sum + ns) / calls / 1_000 };
  };
  // Locks all shards.
  for (let round = 0; round < 30; round++) await Promise.all(Array.from({ length: CALLS }, candidates["first write"]));
  const before = await inTurns(candidates, ROUNDS, measure(CALLS), 1);
  const report = ends.adopt(await pool.connect(), (client) => client.release(true));
  await report.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT count(*) FROM carts");
  await inTurns(candidates, 1, measure(BETWEEN));
  const during = await inTurns(candidates, ROUNDS, measure(CALLS));
  during.print("processor time of the database, µs", {
    before: (name) => before.median(name, "us"),
    "beside a snapshot": "us",
  });
  for (const name of ["read of a missing key", "first write"]) {
    const growth = during.ratio(name, "upsert", "us") / before.ratio(name, "upsert", "us");
    verdicts.atMost(`growth of a ${name}`, growth, 1.25, " × that of an upsert");
  }
  const { rowCount } = await pool.query("SELECT FROM loads_states WHERE key LIKE 'missing-%'");
  verdicts.isSo(`missing keys have ${rowCount} rows`, rowCount === 0);
}

/** By the process id of each connection. A process that has just ended counts as 0. */
async function processorNs(pool: pg.Pool): Promise<Map<number, number>> {
  const { rows } = await pool.query<{ pid: number }>(
    "SELECT pid FROM pg_stat_activity WHERE backend_type = 'client backend'",
  );
  const timeOf = (pid: number) => readFile(`/proc/${pid}/schedstat`, "utf8").then(Number.parseFloat, () => 0);
  return new Map(await Promise.all(rows.map(async ({ pid }) => [pid, await timeOf(pid)] as const)));
}
