/** Compares Rollcall with its peers in a quiet service: one caller, who makes 50 calls a second. */
import { findPostgres, PostgresServer } from "../harness/servers/postgres.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, someOf } from "./lib/options.ts";
import { measureCalls } from "./quiet/calls.ts";
import { measureStarts } from "./quiet/starts.ts";
import { measureStoredKeys } from "./quiet/stored-keys.ts";
import { measureWrites, WRITES } from "./quiet/writes.ts";

const ROWS = ["running", "append", "new", "stored", "call", "start"] as const;
const OPTIONS = {
  only: someOf("measure some rows", ROWS),
  rounds: number("turns of each candidate in a row of writes. Other rows scale with it", { usual: 20, quick: 8 }),
  earlier: number("calls that a running service has had before the measurement", { usual: 2_000 }),
};

await benchmark(OPTIONS, async ({ earlier, only = ROWS, rounds }) => {
  // `fsync` and `jit` are defaults of PostgreSQL, which the tests turn off.
  const withDatabase = async (measure: (url: string) => Promise<void>) => {
    await using server = await PostgresServer.start(await findPostgres(), { fsync: "on", jit: "on" });
    await measure(server.url());
  };
  const writes = WRITES.filter(({ name }) => only.includes(name));
  if (writes.length > 0) await withDatabase((url) => measureWrites(url, writes, rounds, earlier));
  if (only.includes("stored")) await withDatabase((url) => measureStoredKeys(url, Math.ceil(rounds / 5)));
  // The 99th percentile needs more calls.
  if (only.includes("call")) await measureCalls(3 * rounds, earlier);
  if (only.includes("start")) await withDatabase((url) => measureStarts(url, Math.ceil(rounds / 2)));
});
