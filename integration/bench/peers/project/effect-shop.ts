/**
 * The service of `bench application` on Effect's cluster with its defaults, in a child process. Effect stores no state, so
 * an entity loads its row when it starts, and writes with one statement. No fence keeps an old owner from writing.
 */
import { setTimeout as pause } from "node:timers/promises";
import { NodeClusterSocket } from "@effect/platform-node";
import { PgClient } from "@effect/sql-pg";
import { Effect, Layer, ManagedRuntime, Option, Redacted, Schema } from "effect";
import { Entity, RunnerAddress } from "effect/cluster";
import { Rpc } from "effect/rpc";
import { SqlClient } from "effect/sql";
import { freePort } from "../../../harness/ports.ts";
import { type Endpoints, serveUntilSignal } from "../../application/nodes/serve.ts";
import { type DatabaseAddress, keyOf, profileAt, TYPES, typeOf } from "../../application/shop.ts";

export { heapBytes } from "../../lib/heap.ts";

const START_ATTEMPTS = 5;
/** So many calls show that the runners have their shards. */
const PROBES = 30;

const methods = () => [Rpc.make("read", { success: Schema.Number }), Rpc.make("add", { success: Schema.Number })];
const types = Array.from({ length: TYPES }, (_, at) => Entity.make(typeOf(at), methods()));

function accountIn(table: string) {
  return Effect.gen(function* () {
    const sql = yield* SqlClient.SqlClient;
    const { entityId: key } = yield* Entity.CurrentAddress;
    const [row] = yield* sql.unsafe<{ count: number }>(`SELECT count FROM ${table} WHERE key = $1`, [key]);
    let count = row?.count ?? 0;
    const write = () =>
      sql.unsafe(
        `INSERT INTO ${table} VALUES ($1, $2, $3::text::json)
          ON CONFLICT (key) DO UPDATE SET count = excluded.count, profile = excluded.profile`,
        [key, count + 1, JSON.stringify(profileAt(Date.now()))],
      );
    return {
      read: () => Effect.sync(() => count),
      add: () => Effect.orDie(Effect.map(Effect.suspend(write), () => ++count)),
    };
  }).pipe(Effect.orDie);
}

/** Runners that start together race to create their tables, and the loser fails. So it tries again. */
async function startRunner(url: string, attempts = START_ATTEMPTS) {
  const shardingConfig = { runnerAddress: Option.some(RunnerAddress.make("127.0.0.1", await freePort())) };
  // Rollcall's default, so that both sides load the same keys.
  const layers = types.map((type, at) => type.toLayer(accountIn(typeOf(at)), { maxIdleTime: "2 minutes" }));
  const runtime = ManagedRuntime.make(
    Layer.mergeAll(...layers).pipe(
      Layer.provideMerge(NodeClusterSocket.layer({ shardingConfig })),
      Layer.provide(PgClient.layer({ url: Redacted.make(url) })),
    ),
  );
  try {
    return { runtime, clients: await Promise.all(types.map((type) => runtime.runPromise(type.client))) };
  } catch (error) {
    if (attempts === 1) throw error;
    await runtime.dispose();
    await pause(1_000 * Math.random());
    return startRunner(url, attempts - 1);
  }
}

export async function start({ url }: DatabaseAddress, _version: string): Promise<Endpoints> {
  const { clients, runtime } = await startRunner(url);
  await Promise.all(Array.from({ length: PROBES }, (_, at) => runtime.runPromise(clients[0](`probe-${at}`).read())));
  return serveUntilSignal(
    (action, account) => runtime.runPromise(clients[account % TYPES](keyOf(account))[action]()),
    () => runtime.dispose(),
  );
}
