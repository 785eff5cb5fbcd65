/** `npm run fuzz`: searches for inputs that break the decoders of bytes from other machines. */
import { mkdirSync, readFileSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { type Command, HELP, parseCommand } from "./lib/command-line.ts";
import { readCorpus, readFindings, writeCorpus, writeFinding } from "./lib/inputs.ts";
import { SearchProgress } from "./lib/progress.ts";
import { TARGETS, type TargetFacts } from "./lib/target.ts";
import { watch } from "./lib/watch.ts";
import type { Result } from "./lib/work.ts";

const FOLDER = join(REPOSITORY, ".cache/fuzz");
const interrupted = new AbortController();
process.once("SIGINT", () => interrupted.abort());

process.exitCode = await main();

async function main(): Promise<number> {
  let command: Command;
  let replayed: Buffer | undefined;
  try {
    command = parseCommand(process.argv.slice(2));
    // npm changes the working directory to the root. INIT_CWD is the user's.
    const { INIT_CWD = process.cwd() } = process.env;
    if (command.replay !== undefined) replayed = readFileSync(resolve(INIT_CWD, command.replay));
  } catch (error) {
    console.error(`${(error as Error).message}.\n\n${HELP}`);
    return 2;
  }
  if (command.help) {
    console.log(HELP);
    return 0;
  }
  if (replayed !== undefined) return await replay(command.targets[0] as string, replayed);
  let failed = 0;
  for (const name of command.targets) {
    if (interrupted.signal.aborted) break;
    const { finding } = await search(name, command);
    if (finding === undefined) continue;
    failed++;
    const file = relative(REPOSITORY, writeFinding(name, finding.input));
    console.log(`  FINDING: ${finding.error}\n  Reproduce with: npm run fuzz -- ${name} --replay ${file}`);
  }
  if (interrupted.signal.aborted) return 130;
  return failed === 0 ? 0 : 1;
}

async function search(name: string, { seed, runs, forMs, keep }: Command): Promise<Result> {
  const program = await bundle(name);
  const inputs = [...readCorpus(name), ...readFindings(name).map(([, input]) => input)];
  const progress = new SearchProgress(name, forMs);
  progress.begin(seed);
  const begun = performance.now();
  const { signal } = interrupted;
  const result = await watch(program, {
    ...{ seed, runs, forMs, inputs, only: false, signal },
    onLook: (done, kept, ms) => progress.look(done, kept, ms),
  });
  progress.end(result, performance.now() - begun);
  if (keep && result.finding === undefined) writeCorpus(name, result.kept);
  return result;
}

async function replay(name: string, input: Buffer): Promise<number> {
  const { outcomes, finding } = await watch(await bundle(name), {
    ...{ seed: 1, runs: undefined, forMs: undefined, inputs: [input], only: true, signal: interrupted.signal },
    onLook: () => {},
  });
  console.log(`${name}, ${input.length} bytes: ${finding?.error ?? [...outcomes.keys()].join()}`);
  return finding === undefined ? 0 : 1;
}

async function bundle(name: string): Promise<string> {
  mkdirSync(FOLDER, { recursive: true });
  const program = join(FOLDER, `${name}.mjs`);
  // Loaded late, because it is slow and not needed to report invalid arguments.
  const { bundleSearch } = await import("./lib/bundle.ts");
  await bundleSearch(`./targets/${name}.ts`, (TARGETS[name] as TargetFacts).covers, program);
  return program;
}
