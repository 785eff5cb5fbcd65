/**
 * Measures how fast processes on loopback form a cluster, against a bare full mesh of TLS connections that this
 * benchmark contains, and what a cluster costs at rest.
 */
import { measureFormation } from "./formation/formation-times.ts";
import { measureImport } from "./formation/import-time.ts";
import { measureOneProcess } from "./formation/one-process.ts";
import { measureRest } from "./formation/rest-cost.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, numbers } from "./lib/options.ts";

const OPTIONS = {
  sizes: numbers("how many nodes", { usual: [2, 5, 10, 20], quick: [2, 10], least: 2, most: 1_000 }),
  rounds: number("rounds for each size", { usual: 5, quick: 2, most: 1_000 }),
  rest: number("seconds at rest", { usual: 30, quick: 5, most: 1_000, canSkip: true }),
};

await benchmark(OPTIONS, async ({ sizes, rounds, rest }) => {
  for (const size of sizes) await measureFormation(size, rounds);
  await measureOneProcess();
  await measureImport(3 + rounds);
  if (rest > 0) await measureRest(rest);
});
