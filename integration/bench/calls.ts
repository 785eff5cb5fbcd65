/**
 * Measures calls between the actors of two processes on loopback: rate, processor time and latency, against a floor
 * that this benchmark contains and against other libraries. Also the memory that actors and calls take.
 */
import { CANDIDATES, type CandidateName, FLOOR, OURS } from "./calls/candidates.ts";
import { measureLargeCalls } from "./calls/large-calls.ts";
import { measureLoneCalls } from "./calls/lone-calls.ts";
import { measureMemory } from "./calls/memory.ts";
import { measureOnOneCore } from "./calls/one-core.ts";
import { startPairs } from "./calls/pair.ts";
import { measureProcessorTime } from "./calls/processor-time.ts";
import { measureRows } from "./calls/rows.ts";
import { measureThroughput } from "./calls/throughput.ts";
import { measureTracing } from "./calls/tracing.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number, oneOf, someOf } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";

const PARTS = ["throughput", "one-core", "processor", "lone", "rows", "memory", "large", "tracing"] as const;
/** The lock in Redis belongs to the benchmark of entities. */
const SUBJECTS = (Object.keys(CANDIDATES) as CandidateName[]).filter((name) => name !== "lock in Redis");

const OPTIONS = {
  subjects: someOf("the candidates to measure besides the floor and Rollcall (default: all)", SUBJECTS),
  rounds: number("measurements of each candidate", { usual: 7, quick: 5 }),
  pairs: number("instead of rounds, for the part lone: new pairs of processes of each candidate", {
    usual: 5,
    quick: 2,
  }),
  seconds: number("length of one measurement", { usual: 1, quick: 0.3, least: 0.1, most: 60, hasFractions: true }),
  only: oneOf("measure one part (default: all but large and tracing)", PARTS),
  quick: flag("only the floor and Rollcall. The limits are four times as wide, except for the part processor"),
};

await benchmark(OPTIONS, async (options) => {
  const { only, quick, rounds, seconds } = options;
  const has = (part: (typeof PARTS)[number]) => only === undefined || only === part;
  // A short run on a busy machine cannot show small differences.
  const slack = quick ? 0.25 : 1;
  if (has("throughput") || has("one-core")) {
    await using processes = new Processes();
    const pairs = await startPairs(processes, [FLOOR, OURS, ...(options.subjects ?? (quick ? [] : SUBJECTS))]);
    if (has("throughput")) await measureThroughput(pairs, rounds, seconds * 1_000, slack);
    if (has("one-core")) await measureOnOneCore(pairs, rounds, seconds * 500, slack);
  }
  if (has("lone")) await measureLoneCalls(options.pairs);
  if (has("processor")) await measureProcessorTime();
  if (has("rows")) await measureRows(rounds, slack);
  if (has("memory")) await measureMemory(quick ? 200_000 : 1_000_000, slack);
  if (only === "large") await measureLargeCalls(rounds, seconds * 500, slack);
  if (only === "tracing") await measureTracing();
});
