/**
 * `npm run ci`: all checks that a change has to pass, the cheap ones first. A failure does not end the run, so that
 * one run shows all of them. The last lines list the failures and count the tests of all steps. `--nightly` adds the
 * checks that take long and rarely fail.
 */
import { spawn } from "node:child_process";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import {
  clearResults,
  closingLine,
  failureLines,
  notRunOnce,
  RESULTS_VARIABLE,
  readResults,
  readRuns,
} from "./lib/results.ts";
import { REPORT_VARIABLE, requiredServers } from "./lib/server-report.ts";
import { allPassed, runSteps, type Step, summary } from "./lib/steps.ts";
import { isNightly, WITHOUT_NIGHTLY_VARIABLE } from "./lib/test-groups.ts";
import { runAgain } from "./lib/unsteady.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const { nightly } = parseArgs({ options: { nightly: { type: "boolean", default: false } } }).values;
const folder = join(REPOSITORY, ".cache/results");
const again = join(folder, "again");
const env = {
  [RESULTS_VARIABLE]: folder,
  [REPORT_VARIABLE]: join(folder, "servers.jsonl"),
  [WITHOUT_NIGHTLY_VARIABLE]: nightly ? "" : "1",
};
const run = (...command: string[]): Step["command"] => ["npm", "run", "--silent", ...command];

/** Benchmarks of the registries that this run requires. */
const discoveryBenchmarks: Step[] = [
  ["etcd-new", "etcd"] as const,
  ["nats-new", "nats"] as const,
  ["kubernetes", "kubernetes"] as const,
]
  .filter(([server]) => requiredServers().includes(server))
  .map(([, registry]) => ({
    name: `benchmark of ${registry}`,
    command: run("bench", "--", "discovery", "--registry", registry, "--quick"),
  }));

const nightlySteps: Step[] = [
  { name: "fuzzing", command: run("fuzz", "--", "--seconds", "5") },
  { name: "all shards", command: run("simulate", "--", "--seeds", "60", "--shards", "1024") },
  { name: "more stored actors", command: run("simulate", "--", "--stored", "--seeds", "17-200") },
  { name: "more sides", command: run("simulate", "--", "--sides", "--seeds", "1000-1060", "--nodes", "12-200") },
  { name: "1,000 nodes", command: run("simulate", "--", "--sides", "--seeds", "6-6", "--nodes", "1000") },
  { name: "large simulation", command: run("simulate", "--", "--seeds", "2", "--nodes", "100") },
  { name: "benchmark", command: run("bench", "--", "formation", "--quick") },
  ...discoveryBenchmarks,
];

clearResults(folder);
clearResults(again);
// Builds servers at low priority while the first steps run. The step "servers" waits for them.
const fetching = spawn(process.execPath, [join(REPOSITORY, "integration/harness/servers/fetch.ts")], {
  stdio: "ignore",
});
if (fetching.pid !== undefined) setPriority(fetching.pid, constants.priority.PRIORITY_LOW);

const results = await runSteps([
  { name: "build", command: run("build"), essential: true },
  { name: "unused code", command: run("check:unused") },
  { name: "supply chain", command: run("check:supply-chain") },
  { name: "bills of materials", command: run("sbom") },
  { name: "examples", command: run("check:examples") },
  { name: "page on configuration", command: run("docs:reference", "--", "--check") },
  { name: "npm test", command: ["npm", "test", "--silent"], env },
  { name: "documentation", command: run("docs:build") },
  { name: "simulation", command: run("simulate", "--", "--seeds", "300") },
  { name: "small clusters", command: run("simulate", "--", "--seeds", "1000", "--nodes", "2-5", "--steps", "8") },
  { name: "sides", command: run("simulate", "--", "--sides", "--seeds", "200", "--nodes", "2-14") },
  { name: "large sides", command: run("simulate", "--", "--sides", "--seeds", "12", "--nodes", "15-200") },
  { name: "planned moves", command: run("simulate", "--", "--planned", "--seeds", "200") },
  { name: "rude programs", command: run("simulate", "--", "--rude", "--seeds", "24", "--twice", "24") },
  { name: "stored actors", command: run("simulate", "--", "--stored", "--seeds", "16", "--twice", "16") },
  { name: "servers", command: run("test:servers"), env },
  // After the servers, because it needs Consul.
  { name: "packages", command: run("check:packages"), env },
  // Fails when calls or actors cost several times their limits.
  { name: "benchmark of calls", command: run("bench", "--", "calls", "--quick", "--check") },
  ...(nightly ? nightlySteps : []),
]);
fetching.kill();

// Tests that a busy machine has failed may run once more, alone. They are reported even if they pass then.
const judged = await runAgain(results, readRuns(folder), async (step, files) => {
  // The run of "servers" shares the report of the first one, so it fails again if a required server was not used.
  const command = ["vitest", "run", `--project=${step === "servers" ? "" : "!"}servers`, ...files] as const;
  const second = { ...env, [RESULTS_VARIABLE]: again };
  return await runSteps([{ name: `${step}: unsteady tests, alone`, command, env: second }]);
});
results.splice(0, results.length, ...judged.results);
if (judged.unsteady.length > 0) {
  console.log(`\nUnsteady tests: they failed among the others and passed alone\n${failureLines(judged.unsteady)}`);
}
if (judged.failed.length > 0) console.log(`\nFailed tests\n${failureLines(judged.failed)}`);
const astray = notRunOnce(folder).filter(([file, times]) => nightly || times > 0 || !isNightly(file));
if (astray.length > 0) {
  results.push({ name: "every test file runs once", outcome: "failed", seconds: 0 });
  const lines = astray.map(([file, times]) => `  ${file}: ${times === 0 ? "not run" : `run ${times} times`}`);
  console.log(`\nTest files that did not run exactly once\n${lines.join("\n")}`);
}
const failedSteps = results.filter(({ outcome }) => outcome === "failed").length;
console.log(summary(results));
console.log(closingLine(readResults(folder), failedSteps, judged.unsteady.length));
process.exitCode = allPassed(results) ? 0 : 1;
