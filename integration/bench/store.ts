/** Measures entities with `postgresStore`: writes against SQL by hand, reads against entities without a store, alarms, many keys, export and import, loads, memory, and tenure. */
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, oneOf } from "./lib/options.ts";
import { measureAlarms } from "./store/alarms.ts";
import { measureAgainstRelease, measureReads, measureWrites } from "./store/calls.ts";
import { measureKeys } from "./store/keys.ts";
import { measureLoads } from "./store/loads.ts";
import { measureFootprints, measureScan, measureTypes } from "./store/memory.ts";
import { measureTenure } from "./store/tenure.ts";
import { measureTransfer } from "./store/transfer.ts";

const OPTIONS = {
  rounds: number("measurements of each candidate", { usual: 15, quick: 3 }),
  only: oneOf("measure one part", [
    "writes",
    "reads",
    "alarms",
    "keys",
    "transfer",
    "loads",
    "memory",
    "types",
    "scan",
    "tenure",
  ]),
  quick: flag("100,000 alarms of which 3,000 fire; 200,000 keys; tenure with 3 nodes"),
};

await benchmark(OPTIONS, async ({ only, quick, rounds }) => {
  // `fsync` and `jit` are defaults of PostgreSQL, which the tests turn off.
  await using server = await PostgresServer.start(await findPostgres(), {
    fsync: "on",
    jit: "on",
    max_connections: 200,
  });
  const has = (part: typeof only) => only === undefined || only === part;
  if (has("writes")) await measureWrites(server.url(), rounds);
  if (has("writes")) await measureAgainstRelease(server.url(), "writes of entities", rounds);
  if (has("reads")) await measureReads(server.url(), rounds);
  if (has("reads")) await measureAgainstRelease(server.url(), "storage.get", rounds);
  if (has("alarms")) {
    const [stored, firing] = quick ? [100_000, 3_000] : [1_000_000, 30_000];
    await measureAlarms(server.url(), { stored, firing, rounds });
  }
  if (has("keys")) await measureKeys(server.url(), quick ? 200_000 : 1_000_000);
  if (has("transfer")) await measureTransfer(server.url(), Math.min(rounds, 3));
  if (has("loads")) await measureLoads(server.url());
  if (has("memory")) await measureFootprints(server.url());
  if (has("types")) await measureTypes(server.url());
  if (has("scan")) await measureScan(server.url(), quick ? 200_000 : 2_000_000);
  if (has("tenure")) await measureTenure(quick ? [3] : [3, 12], quick ? 1 : 5);
});
