/** The candidates that need no further package. Each function starts one in this process, and returns its port. */
import { randomBytes } from "node:crypto";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import { joinNode } from "../lib/start-node.ts";
import { serve } from "./serve.ts";

const LARGE = randomBytes(2_500_000).toString("hex");

class Counter extends DistributedActor.with("add") {
  add(isLarge: boolean): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    if (isLarge && count === 1) this.context.storage.set("attachment", LARGE);
    return count;
  }
}

export function httpAlone(): Promise<number> {
  return serve(async () => 1);
}

export async function plainPg(url: string): Promise<number> {
  const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
  await pool.query("CREATE TABLE counters (key text PRIMARY KEY, count integer NOT NULL, attachment text)");
  const text = `INSERT INTO counters VALUES ($1, 1, $2)
    ON CONFLICT (key) DO UPDATE SET count = counters.count + 1, attachment = $2 RETURNING count`;
  return serve(async (key) => (await pool.query(text, [key, key === "large" ? LARGE : null])).rows[0].count);
}

export async function rollcall(url: string): Promise<number> {
  const system = await joinNode([], (settings) => {
    settings.leadership.minimumMembers = 1;
  });
  const store = postgresStore({ url });
  const counters = entities(system).host("counter", { actor: Counter, store, maxStorageBytes: 6_000_000 });
  return serve((key) => counters.get(key).add(key === "large"));
}
