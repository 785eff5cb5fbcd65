/**
 * Measures, in virtual time, when the singleton of a node that is cut off stops, and when the next one starts. Prints
 * the tables in docs/reference/measurements.md.
 */

import { keepMajority, leaseMajority, timeoutDowning } from "@rollcall/cluster";
import { type Fault, type Takeover, takeOver } from "./downing/takeover.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number, numbers } from "./lib/options.ts";

const OPTIONS = {
  nodes: numbers("sizes of the clusters", { usual: [3, 7, 20, 60, 200], quick: [3, 20], least: 3 }),
  runs: number("seeds for each size; the tables have the worst one", { usual: 10, quick: 2 }),
};

await benchmark(OPTIONS, async ({ nodes: sizes, runs }) => {
  console.log(`\n| seconds, the worst of ${runs} runs | ${sizes.join(" | ")} |\n|---|${"---|".repeat(sizes.length)}`);
  for (const strategy of [leaseMajority, keepMajority]) {
    const outcomes = await measure(strategy, "cut off", sizes, runs);
    const row = (what: string, of: (run: Takeover) => number) =>
      printRow(`\`${strategy.name}()\`: ${what}`, outcomes, of);
    row("two instances run for", ({ startedMs, stoppedMs }) => Math.max(0, stoppedMs - startedMs));
    row("the old one has stopped after", ({ stoppedMs }) => stoppedMs);
    row("its node is down after", ({ downMs }) => downMs);
    row("the next one runs after", ({ startedMs }) => startedMs);
  }
  for (const strategy of [leaseMajority, timeoutDowning]) {
    const outcomes = await measure(strategy, "killed", sizes, runs);
    printRow(`\`${strategy.name}()\`: a killed node is down after`, outcomes, (run) => run.downMs);
  }
});

type Strategy = typeof timeoutDowning | typeof keepMajority;

async function measure(strategy: Strategy, fault: Fault, sizes: number[], runs: number): Promise<Takeover[][]> {
  const outcomes: Takeover[][] = [];
  for (const size of sizes) {
    const ofSize: Takeover[] = [];
    for (let seed = 1; seed <= runs; seed++) ofSize.push(await takeOver(size, strategy(), fault, seed));
    outcomes.push(ofSize);
  }
  return outcomes;
}

function printRow(title: string, outcomes: readonly Takeover[][], of: (run: Takeover) => number): void {
  const worst = outcomes.map((ofSize) => Math.max(...ofSize.map(of)));
  console.log(
    `| ${title} | ${worst.map((ms) => (ms === Infinity ? "never" : Math.round(ms / 10) / 100)).join(" | ")} |`,
  );
}
