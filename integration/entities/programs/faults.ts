/** Runs entities and a job in real processes with PostgreSQL, under kills, pauses and partitions. */
import { parseArgs } from "node:util";
import { seededRandom } from "@rollcall/testkit";
import { findFaultyNetworks } from "../../failure/support/site.ts";
import { findPostgres } from "../../servers/postgres.ts";
import { type Fault, runTrial } from "../support/fault-trial.ts";

const HELP = `node integration/entities/programs/faults.ts [options], after npm run build

  --seconds 300    begins no further fault after this time (default: 300)
  --seed 1         decides the faults (default: 1)
  --nodes 3        number of processes, from 3 to 9 (default: 3)
  --logs           prints the logs of the nodes
  --help

Needs root, for network namespaces. Exit codes: 0 if all checks held, 1 if one did not, 130 after Ctrl-C.`;

const KINDS = ["kill", "pause", "partition"] as const;

const { values: options } = parseArgs({
  options: {
    seconds: { type: "string", default: "300" },
    seed: { type: "string", default: "1" },
    nodes: { type: "string", default: "3" },
    logs: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const [seconds, machines] = [Number(options.seconds), Number(options.nodes)];
if (options.help || !(seconds > 0 && Number.isInteger(machines) && machines >= 3 && machines <= 9)) {
  console.log(HELP);
  process.exit(options.help ? 0 : 2);
}

/** The kinds take turns. Half of the faults hit the node that runs the job. */
function* faults(): Generator<Fault> {
  const random = seededRandom(options.seed);
  const end = performance.now() + seconds * 1_000;
  for (let turn = Math.floor(random() * KINDS.length); performance.now() < end; turn++) {
    const kind = KINDS[turn % KINDS.length] as Fault["kind"];
    const machine = random() < 0.5 ? "job" : 1 + Math.floor(random() * machines);
    const longestMs = kind === "pause" ? 20_000 : 40_000;
    yield { kind, machine, ms: kind === "kill" ? 0 : Math.round(3_000 + random() * (longestMs - 3_000)) };
  }
}

const interrupted = new AbortController();
for (const name of ["SIGINT", "SIGTERM"] as const) process.on(name, () => interrupted.abort());
await findFaultyNetworks();
console.log(`Seed ${options.seed}: ${machines} nodes, ${seconds} s.`);
try {
  const result = await runTrial({
    postgres: await findPostgres(),
    machines,
    faults: faults(),
    signal: interrupted.signal,
    onProgress: console.log,
    onLog: options.logs ? console.log : () => {},
  });
  console.log(`${result.confirmedWrites} confirmed writes, ${result.jobRuns} runs, ${result.restarts} restarts.`);
  const checks = {
    "no confirmed write is lost": result.lostWrites,
    "every key is writable 10 s after the healing": result.unwritableKeys,
    "no time of the job runs twice": result.doubleRuns,
  };
  for (const [check, violations] of Object.entries(checks)) {
    console.log(`${violations.length === 0 ? "Held" : `Violated ${violations.length} times`}: ${check}`);
    for (const violation of violations.slice(0, 10)) console.log(`  ${violation}`);
    if (violations.length > 0) process.exitCode = 1;
  }
} catch (error) {
  if (!interrupted.signal.aborted) throw error;
  process.exitCode = 130;
}
