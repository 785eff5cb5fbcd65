/**
 * Measures, in virtual time, when the singleton of a node that is cut off stops, and when the next one starts. Prints
 * the tables in docs/evidence/downing.md.
 */
import { parseArgs } from "node:util";
import { keepMajority, leaseMajority, timeoutDowning } from "@rollcall/cluster";
import { type Fault, type Takeover, takeOver } from "./downing/takeover.ts";

const HELP = `npm run bench -- downing [options]

  --nodes 3,7,20    sizes of the clusters (default: 3,7,20,60,200)
  --runs 10         seeds for each size; the tables have the worst one (default: 10)
  --quick           2 runs with 3 and 20 nodes
  --help`;

const { values: options } = parseArgs({
  options: {
    nodes: { type: "string" },
    runs: { type: "string" },
    quick: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const runs = Number(options.runs ?? (options.quick ? 2 : 10));
const sizes = (options.nodes ?? (options.quick ? "3,20" : "3,7,20,60,200")).split(",").map(Number);

if (options.help) console.log(HELP);
else if (!(runs >= 1) || !sizes.every((size) => Number.isInteger(size) && size >= 3)) {
  console.error(`--nodes takes numbers from 3, and --runs a number from 1.\n\n${HELP}`);
  process.exitCode = 2;
} else {
  console.log(`| seconds, the worst of ${runs} runs | ${sizes.join(" | ")} |\n|---|${"---|".repeat(sizes.length)}`);
  for (const strategy of [leaseMajority, keepMajority]) {
    const outcomes = await measure(strategy, "cut off");
    const row = (what: string, of: (run: Takeover) => number) =>
      printRow(`\`${strategy.name}()\`: ${what}`, outcomes, of);
    row("two instances run for", ({ startedMs, stoppedMs }) => Math.max(0, stoppedMs - startedMs));
    row("the old one has stopped after", ({ stoppedMs }) => stoppedMs);
    row("its node is down after", ({ downMs }) => downMs);
    row("the next one runs after", ({ startedMs }) => startedMs);
  }
  for (const strategy of [leaseMajority, timeoutDowning]) {
    printRow(
      `\`${strategy.name}()\`: a killed node is down after`,
      await measure(strategy, "killed"),
      (run) => run.downMs,
    );
  }
}

async function measure(strategy: typeof timeoutDowning | typeof keepMajority, fault: Fault): Promise<Takeover[][]> {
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
