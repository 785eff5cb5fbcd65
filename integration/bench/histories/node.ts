/** Each function starts a candidate in this process, and returns its port. The paths are `<operation>/<key>`. */
import { randomBytes, randomInt, randomUUID } from "node:crypto";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { type EntityType, entities } from "@rollcall/entities";
import { postgresStore } from "@rollcall/postgres";
import pg from "pg";
import { heapBytes } from "../lib/heap.ts";
import { joinNode } from "../lib/start-node.ts";
import { serve } from "../peers/serve.ts";

/** It does not compress. */
const message = (bytes: number) => randomBytes(bytes / 2).toString("hex");

class Room extends DistributedActor.with("add", "set", "append", "note", "fill", "keep", "length", "last") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }

  set(): number {
    this.context.storage.set("message", message(1_000));
    return 1;
  }

  append(): number {
    return this.context.storage.list("messages").append(message(1_000)) + 1;
  }

  note(): number {
    return this.context.storage.list("messages").append(message(150)) + 1;
  }

  fill(): number {
    return this.context.storage.list("messages").append(...Array.from({ length: 1_000 }, (_, at) => `${at}`));
  }

  keep(): number {
    this.context.storage.list("messages").trim(10);
    return 1;
  }

  length(): number {
    return this.context.storage.list("messages").length;
  }

  async last(): Promise<number> {
    return (await this.context.storage.list("messages").slice(-50)).length;
  }
}

let system: ClusterSystem;
let rooms: EntityType<Room>;

export async function rollcall(url: string): Promise<number> {
  system = await joinNode([], (settings) => {
    settings.leadership.minimumMembers = 1;
    // Each restart of an entity is a warning.
    settings.logger = { debug() {}, info() {}, warn() {}, error: console.error };
  });
  rooms = entities(system).host("room", { actor: Room, store: postgresStore({ url }) });
  return serve((path) => call(...(path.split("/") as [Write, string])));
}

export async function shutDown(): Promise<void> {
  await system.shutdown();
}

export type Write = "add" | "once";

function call(operation: Write, key: string): Promise<number> {
  if (operation !== "once") return rooms.get(key)[operation]();
  return withOptions(rooms.get(key), { idempotencyKey: randomUUID() }).add();
}

/** Makes calls within this process, to random keys from `<name>-0` on. @returns calls a second */
export async function load(operation: Write, name: string, keys: number, calls: number, callers: number) {
  const begunAt = performance.now();
  let made = 0;
  const caller = async () => {
    while (made++ < calls) await call(operation, `${name}-${randomInt(keys)}`);
  };
  await Promise.all(Array.from({ length: callers }, caller));
  return (1_000 * calls) / (performance.now() - begunAt);
}

export const memoryBytes = (): Promise<number> => heapBytes();

export function processorMicros(): number {
  const { system, user } = process.cpuUsage();
  return system + user;
}

/** The time of the first call to an entity that does not run, in milliseconds. */
export async function start(key: string, hasKey: boolean): Promise<number> {
  await rooms.restart(key);
  const begunAt = performance.now();
  await withOptions(rooms.get(key), { idempotencyKey: hasKey ? randomUUID() : undefined }).length();
  return performance.now() - begunAt;
}

export async function plainPg(url: string): Promise<number> {
  const pool = new pg.Pool({ connectionString: url, idleTimeoutMillis: 0 });
  await pool.query(`CREATE TABLE counters (key text PRIMARY KEY, count integer NOT NULL);
    CREATE TABLE messages (key text, id bigserial, text text, PRIMARY KEY (key, id));
    CREATE TABLE receipts (key text, id uuid, count integer, PRIMARY KEY (key, id))`);
  const add =
    "INSERT INTO counters VALUES ($1, 1) ON CONFLICT (key) DO UPDATE SET count = counters.count + 1 RETURNING count";
  const statements = {
    add,
    once: `WITH added AS (${add}) INSERT INTO receipts SELECT $1, gen_random_uuid(), count FROM added`,
    append: "INSERT INTO messages (key, text) VALUES ($1, $2)",
    note: "INSERT INTO messages (key, text) VALUES ($1, $2)",
    fill: "INSERT INTO messages (key, text) SELECT $1, generate_series(1, 1000)",
    keep: "DELETE FROM messages WHERE key = $1 AND id <= (SELECT max(id) - 10 FROM messages WHERE key = $1)",
    last: "SELECT text FROM messages WHERE key = $1 ORDER BY id DESC LIMIT 50",
  };
  return serve(async (path) => {
    const [operation, key] = path.split("/") as [keyof typeof statements, string];
    const text = operation === "append" ? [message(1_000)] : operation === "note" ? [message(150)] : [];
    await pool.query(statements[operation], [key, ...text]);
    return 1;
  });
}
