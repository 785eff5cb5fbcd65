/**
 * Measures whole clusters in virtual time: how they form, rest and lose a tenth of their nodes, and how long the
 * simulation of all that takes.
 */
import { spawnSync } from "node:child_process";
import { benchmark } from "./lib/benchmark.ts";
import { number, numbers } from "./lib/options.ts";
import { verdicts } from "./lib/verdicts.ts";
import { measureDay } from "./simulation/day.ts";
import { measureHour } from "./simulation/hour.ts";
import { measureLarge } from "./simulation/large.ts";
import { measureLifecycle, type RestCost } from "./simulation/lifecycle.ts";

const SIZE = { least: 2, most: 100_000, canSkip: true };
const OPTIONS = {
  sizes: numbers("cluster sizes", { ...SIZE, usual: [10, 100, 1_000], quick: [10, 100] }),
  rest: number("virtual seconds at rest", { usual: 120, most: 100_000 }),
  hour: number("size of a cluster that rests for a virtual hour", { ...SIZE, usual: 1_000, quick: 100 }),
  day: number("size of a cluster that runs for a virtual day with 5 % packet loss", { ...SIZE, usual: 0 }),
  hours: number("length of that day, so that it can be split into several runs", { usual: 24, least: 0 }),
  large: number("size of a cluster in which not all nodes can meet, such as 4000", { ...SIZE, usual: 0 }),
  seed: number("of the random source", { usual: 1, least: 0 }),
};

/** A cluster of 1,000 nodes has a million associations, which exceeds the default heap of Node.js. */
const HEAP = ["--max-old-space-size=16384", "--max-semi-space-size=128"];

if (!HEAP.every((flag) => process.execArgv.includes(flag))) {
  const { status } = spawnSync(process.execPath, [...HEAP, ...process.argv.slice(1)], { stdio: "inherit" });
  process.exit(status ?? 1);
}

await benchmark(OPTIONS, async ({ sizes, rest, hour, day, hours, large, seed }) => {
  const costs: RestCost[] = [];
  for (const size of sizes) if (size > 0) costs.push(await measureLifecycle(size, rest, seed));
  console.log("");
  for (const cost of costs) {
    for (const what of ["frames", "bytes"] as const) {
      const fewest = Math.min(...costs.map((each) => each[what]));
      verdicts.atMost(`${what} at rest, ${cost.nodes} nodes compared with the fewest`, cost[what] / fewest, 1.2, "×");
    }
  }
  if (hour > 0) await measureHour(hour, seed);
  if (large > 0) await measureLarge(large, seed);
  if (day > 0) await measureDay(day, hours, seed);
});
