/** `npm run mutation`: plants small faults in a random sample of the code of discovery, and lists those that no test notices. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { REPOSITORY, readJson } from "../../../scripts/lib/workspace.ts";
import { AREAS, type Area, sourcesOf, testsOf } from "./areas.ts";
import { countsOf, type Outcome, outcomesOf, type StrykerReport } from "./report.ts";
import { sampledLines } from "./sample.ts";

const HELP = `npm run mutation -- [area …] [options]

Plants small faults with StrykerJS, one at a time, and lists those that the tests of the package do not notice.
The areas are ${Object.keys(AREAS).join(", ")}. Default: all.

  --seed N      chooses the lines. Default: a random seed, which is printed
  --percent N   of the lines. Default 1.5, which gives over 300 mutants
  --help`;

const STRYKER = join(REPOSITORY, "integration/toolchains/node_modules/@stryker-mutator");
const FOLDER = ".cache/mutation";

const { areas, percent, seed } = readCommandLine();
console.log(`Seed ${seed}, ${percent} % of the lines.`);
mkdirSync(join(REPOSITORY, FOLDER), { recursive: true });
const outcomes = areas.flatMap(([name, area]) => mutate(name, area));
for (const { description, result } of outcomes)
  if (result !== "caught") console.log(`${result.padEnd(9)} ${description}`);
const folders = areas.flatMap(([, area]) => area.folders);
console.table(countsOf(outcomes, folders));

function mutate(name: string, area: Area): Outcome[] {
  const lines = sourcesOf(area).flatMap((file) =>
    sampledLines(file, readFileSync(join(REPOSITORY, file), "utf8"), seed, percent / 100),
  );
  if (lines.length === 0) return [];
  const [configuration, report] = [`${FOLDER}/${name}.config.json`, `${FOLDER}/${name}.json`];
  const options = {
    testRunner: "vitest",
    plugins: [join(STRYKER, "vitest-runner/dist/src/index.js")],
    vitest: { related: false, pool: "forks" },
    mutate: lines,
    testFiles: testsOf(area),
    // The sandbox is a copy of the project. TypeScript 7 has no API with which Stryker could rewrite a tsconfig.json.
    tempDirName: `${FOLDER}/sandbox`,
    tsconfigFile: "none",
    ignorePatterns: [".cache", "integration/released", "integration/packaging"],
    disableTypeChecks: false,
    concurrency: availableParallelism(),
    dryRunTimeoutMinutes: 20,
    // A mutant that times out counts as caught, so a busy machine must not cause that.
    timeoutMS: 30_000,
    reporters: ["json", "progress-append-only"],
    jsonReporter: { fileName: report },
    logLevel: "warn",
  };
  writeFileSync(join(REPOSITORY, configuration), JSON.stringify(options));
  console.log(`▶ ${name}`);
  const command = [join(STRYKER, "core/bin/stryker.js"), "run", configuration];
  const { status } = spawnSync(process.execPath, command, { cwd: REPOSITORY, stdio: "inherit" });
  if (status !== 0) process.exit(status ?? 130);
  return outcomesOf(readJson<StrykerReport>(join(REPOSITORY, report)));
}

function readCommandLine() {
  try {
    const options = { seed: { type: "string" }, percent: { type: "string" }, help: { type: "boolean" } } as const;
    const { positionals, values } = parseArgs({ options, allowPositionals: true });
    if (values.help) {
      console.log(HELP);
      process.exit(0);
    }
    const [seed, percent] = [Number(values.seed ?? Math.floor(1e6 * Math.random())), Number(values.percent ?? 1.5)];
    const unknown = positionals.find((name) => !Object.hasOwn(AREAS, name));
    if (unknown !== undefined) throw new Error(`There is no area ${unknown}`);
    if (!Number.isInteger(seed)) throw new Error("--seed takes a whole number");
    if (!(percent > 0 && percent <= 100)) throw new Error("--percent takes a number above 0, and up to 100");
    const areas = Object.entries(AREAS).filter(([name]) => positionals.length === 0 || positionals.includes(name));
    return { areas, percent, seed };
  } catch (error) {
    console.error(`${(error as Error).message}.\n\n${HELP}`);
    process.exit(2);
  }
}
