/** Compares appends to a list with one statement of `pg`, in alternating rounds: one caller behind HTTP. */
import { startHistories } from "./histories/setup.ts";
import { benchmark } from "./lib/benchmark.ts";
import { flag, number } from "./lib/options.ts";
import { inTurns } from "./lib/rounds.ts";
import { spread } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { write } from "./peers/workloads.ts";

const OPTIONS = {
  rounds: number("measurements of each operation", { usual: 41, quick: 9 }),
  quick: flag("fewer rounds"),
};
const CALLS = 192;

await benchmark(OPTIONS, async ({ rounds }) => {
  await using setup = await startHistories();
  const [own, plain] = [await setup.fork("Rollcall").rollcall(setup.url), await setup.fork("pg").plainPg(setup.url)];
  const candidates: Record<string, [port: number, path: string]> = {
    "150 bytes": [own, "note/short"],
    "1 kB": [own, "append/long"],
    "pg, 1 kB": [plain, "append/long"],
    "a value of 1 kB": [own, "set/value"],
    "a small value": [own, "add/small"],
  };
  const measure = async ([port, path]: [number, string]) => {
    const [before, begunAt] = [await setup.walBytes(), performance.now()];
    for (let at = 0; at < CALLS; at++) await write(port, path);
    return { ms: (performance.now() - begunAt) / CALLS, kB: ((await setup.walBytes()) - before) / CALLS / 1_000 };
  };
  const result = await inTurns(candidates, rounds, measure, 2);
  const speed = (name: string) => result.ratio("pg, 1 kB", name, "ms");
  result.print("one caller", { ms: "ms", "× the rate of pg": speed, "kB of WAL": "kB" });
  verdicts.atLeast(`1 kB (rounds: ${spread(result.ratios("pg, 1 kB", "1 kB", "ms"))})`, speed("1 kB"), 0.65, "×");
  verdicts.aim("1 kB", result.ratio("1 kB", "a value of 1 kB", "ms"), 1.15, " × the time of a value of 1 kB");
  verdicts.atMost("1 kB, WAL", result.median("1 kB", "kB"), 6, " kB");
  verdicts.atMost("150 bytes, WAL", result.median("150 bytes", "kB"), 3, " kB");
});
