import { spawn } from "node:child_process";
import { constants, getPriority, setPriority } from "node:os";
import { type OTHER_PROJECTS, REPOSITORY } from "./workspace.ts";

/** The variable with the name of the running step. Steps within a step keep the name of the outer one. */
export const STEP_VARIABLE = "ROLLCALL_STEP";

/** One command of a longer run. */
export interface Step {
  readonly name: string;
  readonly command: readonly [program: string, ...args: string[]];
  /** Whether a failure ends the run. Default false, so that one run shows all failures. */
  readonly essential?: boolean;
  /** Whether the command gives way to other processes. It still comes before steps in the background. */
  readonly givesWay?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

/** Builds all packages. Later steps do not run if it fails. */
export const BUILD: Step = { name: "build", command: ["npm", "run", "--silent", "build"], essential: true };

/** Installs a project with its own lock file, unless that is done. */
export const installStep = (project: (typeof OTHER_PROJECTS)[number]): Step => ({
  name: `install ${project}`,
  command: ["node", "scripts/install.ts", project],
  essential: true,
});

/** Installs the libraries that only `integration/` and the examples of the manual use. */
export const INSTALL_LIBRARIES = installStep("integration");

export interface StepResult {
  readonly name: string;
  readonly outcome: "passed" | "failed" | "not run";
  readonly seconds: number;
  /** The exit code; undefined if the command did not start, was ended by a signal or did not run. */
  readonly code?: number;
}

/**
 * Runs the steps one after the other, and passes their output through.
 *
 * @param isBackground whether they only get the processor time that others leave. Each prints when it has ended
 */
export async function runSteps(steps: readonly Step[], isBackground = false): Promise<StepResult[]> {
  const results: StepResult[] = [];
  let stopped = false;
  for (const [index, step] of steps.entries()) {
    if (stopped) {
      results.push({ name: step.name, outcome: "not run", seconds: 0 });
      continue;
    }
    const title = `\n▶ ${index + 1}/${steps.length} ${step.name}: ${step.command.join(" ")}`;
    const output: Buffer[] | undefined = isBackground ? [] : undefined;
    if (output === undefined) console.log(title);
    const started = performance.now();
    const code = await run(step, output);
    if (output !== undefined) console.log(`${title} (in the background)\n${Buffer.concat(output)}`);
    results.push({
      name: step.name,
      outcome: code === 0 ? "passed" : "failed",
      seconds: (performance.now() - started) / 1000,
      ...(code === undefined ? {} : { code }),
    });
    stopped = code !== 0 && step.essential === true;
  }
  return results;
}

/** One line per step: name, outcome, seconds. */
export function summary(results: readonly StepResult[]): string {
  const width = Math.max(...results.map(({ name }) => name.length));
  const lines = results.map(({ name, outcome, seconds }) => {
    const mark = { passed: "✓", failed: "✗", "not run": "–" }[outcome];
    return `${mark} ${name.padEnd(width)}  ${outcome.padEnd(7)}  ${seconds.toFixed(1).padStart(6)} s`;
  });
  return `\n${lines.join("\n")}\n`;
}

export function allPassed(results: readonly StepResult[]): boolean {
  return results.every(({ outcome }) => outcome === "passed");
}

/** Finds programs on PATH, where npm puts node_modules/.bin first. */
function run(
  { command: [program, ...args], env, givesWay, name }: Step,
  output?: Buffer[],
): Promise<number | undefined> {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      cwd: REPOSITORY,
      env: { [STEP_VARIABLE]: name, ...process.env, ...env },
      stdio: output ? ["ignore", "pipe", "pipe"] : ["ignore", "inherit", "inherit"],
      // On Windows npm's commands are .cmd files, which need a shell.
      shell: process.platform === "win32",
    });
    const { PRIORITY_BELOW_NORMAL, PRIORITY_LOW } = constants.priority;
    // Only root may raise a priority.
    const priority = Math.max(getPriority(), output ? PRIORITY_LOW : PRIORITY_BELOW_NORMAL);
    if ((output || givesWay) && child.pid !== undefined) setPriority(child.pid, priority);
    for (const stream of [child.stdout, child.stderr]) stream?.on("data", (chunk: Buffer) => output?.push(chunk));
    child.once("error", (error) => {
      console.error(`${program}: ${error.message}`);
      resolve(undefined);
    });
    child.once("close", (code) => resolve(code ?? undefined));
  });
}
