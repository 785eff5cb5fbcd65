/**
 * `npm run ci`: runs the gate or the nightly parts. Only a failure of the build or of the gate's first checks ends the run,
 * so that one run shows all other failures. The last lines have the slowest files, the failures, the time of each step, and the count of the tests.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { GATE_PARTS, runGate } from "./ci/gate.ts";
import { NIGHTLY_PARTS, nightlySteps } from "./ci/nightly.ts";
import {
  clearResults,
  closingLine,
  durationLines,
  failureLines,
  notRunOnce,
  RESULTS_VARIABLE,
  readResults,
  readRuns,
} from "./lib/results.ts";
import { REPORT_VARIABLE, TIER_VARIABLE } from "./lib/server-report.ts";
import { allPassed, BUILD, runSteps, type StepResult, summary } from "./lib/steps.ts";
import { isOfTier } from "./lib/test-groups.ts";
import { runAgain } from "./lib/unsteady.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const HELP = `npm run ci -- [options]

Runs the gate, which each change has to pass. Its parts: ${GATE_PARTS.join(", ")}

  --nightly     runs all other checks instead. Their parts: ${Object.keys(NIGHTLY_PARTS).join(", ")}
  --only PART   runs one part

The durations of all test files are written to .cache/results.`;
const SLOWEST_FILES = 15;

const { help, nightly, only } = parseArgs({
  options: { help: { type: "boolean" }, nightly: { type: "boolean" }, only: { type: "string" } },
}).values;
const parts: readonly string[] = nightly ? Object.keys(NIGHTLY_PARTS) : GATE_PARTS;
if (help || (only !== undefined && !parts.includes(only))) {
  console.log(HELP);
  process.exit(help ? 0 : 2);
}
process.env[TIER_VARIABLE] = nightly ? "nightly" : "gate";
if (nightly) process.env.ROLLCALL_SEEDS ??= "all";
// The compiler, the bundler and most servers are Go programs, which save a fifth of their time with more memory.
process.env.GOGC ??= "400";
process.env.GOMEMLIMIT ??= "3GiB";

const outcomes: StepResult[] = [];
if (!nightly) outcomes.push(await runAndReport("gate", () => runGate(only)));
else
  for (const part of only ? [only] : parts) outcomes.push(await runAndReport(part, () => runSteps(nightlySteps(part))));
if (outcomes.length > 1) console.log(summary(outcomes));
process.exitCode = allPassed(outcomes) ? 0 : 1;

async function runAndReport(name: string, run: () => Promise<StepResult[]>): Promise<StepResult> {
  const folder = join(REPOSITORY, ".cache/results", name);
  clearResults(folder);
  process.env[RESULTS_VARIABLE] = folder;
  process.env[REPORT_VARIABLE] = join(folder, "servers.jsonl");
  const startedAt = performance.now();
  const first = await runSteps([BUILD]);
  if (allPassed(first)) first.push(...(await run()));

  // Tests whose server did not start may run once more, alone. They are reported even if they pass then.
  const {
    failed,
    results: judged,
    unsteady,
  } = await runAgain(first, readRuns(folder), (files) => {
    const command = ["vitest", "run", "--no-file-parallelism", ...files] as const;
    return runSteps([{ name: "unsteady tests, alone", command, env: { [RESULTS_VARIABLE]: join(folder, "again") } }]);
  });
  const durations = durationLines(folder);
  writeFileSync(join(folder, "durations.txt"), `${durations.join("\n")}\n`);
  section("Slowest test files", durations.slice(0, SLOWEST_FILES).join("\n"));
  section("Unsteady tests: their server did not start, and they passed alone", failureLines(unsteady));
  section("Failed tests", failureLines(failed));
  // A run that has failed may have ended early.
  const isWhole = !nightly && only === undefined && allPassed(judged);
  const results = [...judged, ...(isWhole ? checkThatAllRan(folder) : [])];
  const seconds = (performance.now() - startedAt) / 1000;
  const failedSteps = results.filter(({ outcome }) => outcome === "failed").length;
  console.log(`${summary(results)}\nAll steps of ${name}: ${(seconds / 60).toFixed(1)} min.`);
  console.log(closingLine(readResults(folder), failedSteps, unsteady.length));
  return { name, outcome: allPassed(results) ? "passed" : "failed", seconds };
}

/** @returns a failed step, unless each test file of the gate has run once */
function checkThatAllRan(folder: string): StepResult[] {
  const astray = notRunOnce(folder).filter(([file, times]) => times > 0 || isOfTier(file));
  const lines = astray.map(([file, times]) => `  ${file}: ${times === 0 ? "not run" : `run ${times} times`}`);
  section("Test files that did not run exactly once", lines.join("\n"));
  return astray.length === 0 ? [] : [{ name: "every test file runs once", outcome: "failed", seconds: 0 }];
}

function section(title: string, text: string): void {
  if (text !== "") console.log(`\n${title}\n${text}`);
}
