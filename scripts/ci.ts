/**
 * `npm run ci`: all checks that a change has to pass. A failure does not end the run, so that one run shows all of them.
 * The last lines have the time of each step, the failures, and the count of the tests.
 */
import { spawn } from "node:child_process";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LOCAL_CHECKS, ONLINE_CHECKS } from "./lib/checks.ts";
import { testStep } from "./lib/chosen-tests.ts";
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
import { allPassed, BUILD, runSteps, type Step, type StepResult, summary } from "./lib/steps.ts";
import { isIn, NIGHTLY_TESTS, SUITES, WITHOUT_NIGHTLY_VARIABLE } from "./lib/test-groups.ts";
import { runAgain, SERVERS_STEP } from "./lib/unsteady.ts";
import { OTHER_PROJECTS, REPOSITORY } from "./lib/workspace.ts";

const PARTS = ["checks", "simulations", "tests", "servers", "packages"] as const;
const SYSTEM = ["--released", "--system", "--alone"];
/** The pieces of the part "servers", with their arguments for `test:slow`. */
const PIECES = new Map([
  ...Object.keys(SUITES).map((name): [string, string[]] => [name, [`integration/adapters/${name}/`]]),
  ["system", SYSTEM],
]);
const HELP = `npm run ci -- [options]

  --only PART   runs one of these: ${PARTS.join(", ")}
                or the whole suite of one server, with its nightly tests: ${Object.keys(SUITES).join(", ")}
                or the rest of "servers": system
  --nightly     adds the checks that take long and rarely fail`;

const { help, nightly, only } = parseArgs({
  options: { help: { type: "boolean" }, nightly: { type: "boolean" }, only: { type: "string" } },
}).values;
const piece = PIECES.get(only ?? "");
const chosen = piece === undefined ? only : "servers";
const isSuite = Object.hasOwn(SUITES, only ?? "");
if (help || (chosen !== undefined && !PARTS.some((part) => part === chosen))) {
  console.log(HELP);
  process.exit(help ? 0 : 2);
}
const part = (name: (typeof PARTS)[number], ...steps: Step[]) => (chosen === undefined || chosen === name ? steps : []);
const folder = join(REPOSITORY, ".cache/results");
const again = join(folder, "again");
const env = {
  ROLLCALL_SEEDS: process.env.ROLLCALL_SEEDS ?? "all",
  [RESULTS_VARIABLE]: folder,
  [REPORT_VARIABLE]: join(folder, "servers.jsonl"),
  [WITHOUT_NIGHTLY_VARIABLE]: nightly || isSuite ? "" : "1",
};
// The compiler, the bundler and most servers are Go programs, which save a fifth of their time with more memory.
process.env.GOGC ??= "400";
process.env.GOMEMLIMIT ??= "3GiB";

const run = (...command: string[]): Step["command"] => ["npm", "run", "--silent", ...command];

const slowTests = (name: string, args: string[]): Step => ({ name, command: run("test:slow", "--", ...args), env });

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

/** Beside the tests, a second process would get no processor, and would only optimise the same code again. */
const workers = only === undefined && !nightly ? ["--workers", "1"] : [];
const simulation = (name: string, options: string): Step => ({
  name,
  command: ["node", "integration/tools/simulate/main.ts", ...workers, ...options.split(" ")],
});

// No result of the checks and the simulations depends on time, so they run while the tests wait.
const checks = part(
  "checks",
  ...LOCAL_CHECKS,
  ...ONLINE_CHECKS,
  { name: "bills of materials", command: ["node", "scripts/sbom.ts"] },
  { name: "documentation", command: run("docs:build") },
);
const simulations = part(
  "simulations",
  simulation("simulation", "--seeds 300"),
  simulation("sides", "--sides --seeds 200 --nodes 2-14"),
  simulation("outages", "--outages --seeds 200 --nodes 1-14"),
  simulation("planned moves", "--planned --seeds 200"),
  simulation("misbehaving programs", "--misbehaving --seeds 24 --twice 24"),
  simulation("stored actors", "--stored --seeds 16 --twice 16"),
  simulation("transfers", "--transfers --seeds 8 --twice 8"),
);

/** Takes simulations from their list until it is empty. Several runners can share the list. */
async function runSimulations(): Promise<StepResult[]> {
  const done: StepResult[] = [];
  while (simulations.length > 0) done.push(...(await runSteps(simulations.splice(0, 1), only === undefined)));
  return done;
}

const nightlySteps = [
  ...part(
    "simulations",
    { name: "fuzzing", command: run("fuzz", "--", "--seconds", "5") },
    simulation("small clusters", "--seeds 1000 --nodes 2-5 --steps 8"),
    simulation("large sides", "--sides --seeds 12 --nodes 15-200"),
    simulation("large outages", "--outages --seeds 4 --nodes 15-200"),
    simulation("all shards", "--seeds 60 --shards 1024"),
    simulation("more stored actors", "--stored --seeds 17-200"),
    simulation("more transfers", "--transfers --seeds 9-48"),
    simulation("more sides", "--sides --seeds 1000-1060 --nodes 12-200"),
    simulation("more outages", "--outages --seeds 1001-1100"),
    simulation("1,000 nodes", "--sides --seeds 6-6 --nodes 1000"),
    simulation("large simulation", "--seeds 2 --nodes 100"),
  ),
  ...part(
    "servers",
    { name: "benchmark", command: run("bench", "--", "formation", "--quick") },
    ...discoveryBenchmarks,
  ),
];

clearResults(folder);
clearResults(again);
// Builds servers at low priority while the first steps run. `test:slow` waits for them.
const fetch = join(REPOSITORY, "integration/harness/servers/fetch.ts");
const fetching = only === undefined ? spawn(process.execPath, [fetch], { stdio: "ignore" }) : undefined;
if (fetching?.pid !== undefined) setPriority(fetching.pid, constants.priority.PRIORITY_LOW);

const startedAt = performance.now();
const results = await runSteps([BUILD]);
if (allPassed(results)) {
  const simulated = runSimulations();
  results.push(...(await runSteps(part("tests", { name: "npm test", command: run("test"), env }))));
  // These tests only compute, so they fill the time in which the others wait.
  const computed = runSteps(part("simulations", { ...testStep("simulations", [], env), givesWay: true }));
  results.push(...(await runSteps(part("tests", testStep("processes", [], env)))));
  // Only now, so that the tests so far have shown that they need none of them.
  const installs = OTHER_PROJECTS.map(
    (project): Step => ({
      name: `install ${project}`,
      command: ["npm", "ci", "--prefer-offline", "--prefix", project],
    }),
  );
  results.push(...(await runSteps(part("checks", ...installs))));
  const checked = runSteps(checks, only === undefined);
  const steps = await runSteps([
    ...part("servers", slowTests(SERVERS_STEP, piece ?? ["--adapters", ...SYSTEM])),
    // After the servers, because it needs Consul.
    ...part("packages", slowTests("tests: packaging", ["--packaging"])),
  ]);
  // A processor is free now, so a second runner takes the simulations that still wait.
  const late = workers.length > 0 ? await runSimulations() : [];
  results.push(...steps, ...(await computed), ...(await checked), ...(await simulated), ...late);
  // Alone. Fails when calls or actors cost several times their limits.
  const calls = part("packages", {
    name: "benchmark of calls",
    command: run("bench", "--", "calls", "--quick", "--check"),
  });
  results.push(...(await runSteps([...calls, ...(nightly && !isSuite ? nightlySteps : [])])));
}
fetching?.kill();

// Tests whose server did not start may run once more, alone. They are reported even if they pass then.
const judged = await runAgain(results, readRuns(folder), (files) => {
  const command = ["vitest", "run", "--no-file-parallelism", ...files] as const;
  return runSteps([{ name: "unsteady tests, alone", command, env: { ...env, [RESULTS_VARIABLE]: again } }]);
});
results.splice(0, results.length, ...judged.results);
if (judged.unsteady.length > 0) {
  console.log(`\nUnsteady tests: their server did not start, and they passed alone\n${failureLines(judged.unsteady)}`);
}
if (judged.failed.length > 0) console.log(`\nFailed tests\n${failureLines(judged.failed)}`);
const astray = notRunOnce(folder).filter(([file, times]) => nightly || times > 0 || !isIn(NIGHTLY_TESTS, file));
if (only === undefined && astray.length > 0) {
  results.push({ name: "every test file runs once", outcome: "failed", seconds: 0 });
  const lines = astray.map(([file, times]) => `  ${file}: ${times === 0 ? "not run" : `run ${times} times`}`);
  console.log(`\nTest files that did not run exactly once\n${lines.join("\n")}`);
}
const failedSteps = results.filter(({ outcome }) => outcome === "failed").length;
console.log(summary(results));
console.log(`All steps: ${((performance.now() - startedAt) / 60_000).toFixed(1)} min.`);
console.log(closingLine(readResults(folder), failedSteps, judged.unsteady.length));
process.exitCode = allPassed(results) ? 0 : 1;
