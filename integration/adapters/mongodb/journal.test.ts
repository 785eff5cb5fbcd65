import { mongodbBackend } from "@rollcall/mongodb";
import { expect, it } from "vitest";
import { MongodbServer } from "../../harness/servers/mongodb.ts";
import { mongodb } from "./programs.ts";

// "Write Concern" says that `j: true` waits for the journal. With `w: "majority"`, a standalone 8.0.23 does not.
it.skipIf(!mongodb)("a standalone server confirms no write while it cannot flush its journal", async () => {
  await using server = await MongodbServer.start(mongodb as NonNullable<typeof mongodb>);
  await using backend = mongodbBackend({ url: `mongodb://${server.address}/shop` }).open({ system: "orders" });
  const { lease, store } = backend;
  const id = { collection: "shop/cart", key: "alice" };
  const [record] = (await store?.claim([id])) ?? [];
  await lease?.check?.();
  const point = "pauseJournalFlusherBeforeFlush";
  const { count } = await server.admin({ configureFailPoint: point, mode: "alwaysOn" });
  await server.admin({ waitForFailPoint: point, timesEntered: count + 1, maxTimeMS: 30_000 });
  const outcomes = await Promise.allSettled([
    store?.commit([{ ...id, version: record?.version ?? 0, state: "unflushed", alarms: [], shard: 0 }]),
    lease?.acquire("key", { owner: "one" }),
    lease?.values?.replace("value", "unflushed", { version: undefined }),
  ]);
  await server.admin({ configureFailPoint: point, mode: "off" });
  expect(outcomes).toMatchObject(outcomes.map(() => ({ reason: { code: "TIMED_OUT" } })));
});
