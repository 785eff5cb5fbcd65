/**
 * Measures entities: calls against calls to plain actors and against a lock in Redis, many keys on one node, and a
 * rolling restart and a crash under load.
 */
import { measureCalls, measureCallsByKey } from "./entities/calls.ts";
import type * as Node from "./entities/many-keys-node.ts";
import { measureRestarts } from "./entities/restarts.ts";
import { measureWholeType } from "./entities/whole-type.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, oneOf } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { verdicts } from "./lib/verdicts.ts";

const NODE = new URL("entities/many-keys-node.ts", import.meta.url);
/** The memory of an entity without fields, with which each run is compared. */
const RECORDED_BYTES = 496;

const OPTIONS = {
  rounds: number("measurements of each candidate", { usual: 7, quick: 2 }),
  rate: number("calls a second during the restart", { usual: 2_000, least: 10 }),
  only: oneOf("measure one part", ["calls", "keys", "restarts"]),
};

await benchmark(OPTIONS, async ({ only, rate, rounds }) => {
  const has = (part: typeof only) => only === undefined || only === part;
  if (has("calls")) await measureCalls(rounds);
  if (has("keys")) await measureCallsByKey(rounds);
  if (has("keys")) await measureManyKeys();
  if (has("keys")) await measureWholeType();
  if (has("restarts")) await measureRestarts(rate);
});

async function measureManyKeys(): Promise<void> {
  await using processes = new Processes();
  const node = processes.fork<typeof Node>(NODE, { flags: ["--expose-gc"] });
  const { bytesPerEntity, keysPerSecond } = await node.call.measure();
  console.log("\n100,000 keys on one node");
  verdicts.atLeast("new keys a second", keysPerSecond, 10_000, "");
  verdicts.nearRecorded("memory of an entity without fields", bytesPerEntity, RECORDED_BYTES, " B");
}
