/** Effect's entities have no stored state, so each call sends one statement. Messages are not persisted. */

import { randomBytes } from "node:crypto";
import { NodeClusterSocket } from "@effect/platform-node";
import { PgClient } from "@effect/sql-pg";
import { Effect, Layer, ManagedRuntime, Option, Redacted, Schema } from "effect";
import { Entity, RunnerAddress } from "effect/cluster";
import { Rpc } from "effect/rpc";
import { serve } from "../serve.ts";

const Counter = Entity.make("Counter", [
  Rpc.make("add", { success: Schema.Number }),
  Rpc.make("append", { success: Schema.Number }),
]);

const counters = Counter.toLayer(
  Effect.gen(function* () {
    const sql = yield* PgClient.PgClient;
    const { entityId } = yield* Entity.CurrentAddress;
    const statement = sql<{ count: number }>`INSERT INTO effect_counters VALUES (${entityId}, 1)
      ON CONFLICT (key) DO UPDATE SET count = effect_counters.count + 1 RETURNING count`;
    return {
      add: () => Effect.orDie(Effect.map(statement, (rows) => Number(rows[0]?.count))),
      append: () =>
        Effect.orDie(
          Effect.as(
            sql`INSERT INTO effect_messages (key, text) VALUES (${entityId}, ${randomBytes(500).toString("hex")})`,
            1,
          ),
        ),
    };
  }),
);

/** @returns the HTTP port */
export async function start(url: string, runnerPort: number): Promise<number> {
  const address = Option.some(RunnerAddress.make("127.0.0.1", runnerPort));
  // With the default of 10,000, the workload of new keys fails with MailboxFull.
  const shardingConfig = { runnerAddress: address, maxResidentEntities: 1_000_000 };
  const runtime = ManagedRuntime.make(
    counters.pipe(
      Layer.provideMerge(NodeClusterSocket.layer({ shardingConfig })),
      Layer.provideMerge(PgClient.layer({ url: Redacted.make(url), idleTimeout: "1 hour" })),
    ),
  );
  const sql = await runtime.runPromise(PgClient.PgClient);
  await runtime.runPromise(sql`CREATE TABLE effect_counters (key text PRIMARY KEY, count integer NOT NULL)`);
  await runtime.runPromise(
    sql`CREATE TABLE effect_messages (key text, id bigserial, text text, PRIMARY KEY (key, id))`,
  );
  const clientOf = await runtime.runPromise(Counter.client);
  const call = (path: string) => {
    const [key, operation = "add"] = path.split("/").reverse() as [string, ("add" | "append")?];
    return runtime.runPromise(clientOf(key)[operation]());
  };
  // Waits until the runner has its shards.
  await call("ready");
  return serve(call);
}
