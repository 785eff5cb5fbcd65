import { existsSync, mkdirSync, readdirSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { isIn, SCAFFOLDED_TESTS } from "./test-groups.ts";
import { filesOf, REPOSITORY, readJson } from "./workspace.ts";

/** The variable that names the folder for the results of test runs; see {@link readResults}. */
export const RESULTS_VARIABLE = "ROLLCALL_RESULTS";

/** The outcomes of tests. */
export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** A failed test, a suite or file that failed outside its tests, or an unhandled error. */
export interface Failure {
  /** Relative to the repository. */
  readonly file: string;
  readonly name: string;
  /** The first lines of its errors. */
  readonly message: string;
  /** Whether each of its errors says that a server did not start. */
  readonly isExcusable: boolean;
}

/** The results of one run of vitest. */
export interface TestRun {
  /** The step of `npm run ci` that has started it. */
  readonly step: string | undefined;
  /** Absolute paths. */
  readonly files: readonly string[];
  /** How long each of the files took, in the same order. */
  readonly durationsMs?: readonly number[];
  readonly passed: number;
  readonly skipped: number;
  readonly failures: readonly Failure[];
}

/** Creates the folder, or removes earlier results from it. */
export function clearResults(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
}

/** Adds up the results in a folder. */
export function readResults(folder: string): Counts {
  const sum = { passed: 0, failed: 0, skipped: 0 };
  for (const { failures, passed, skipped } of readRuns(folder)) {
    sum.passed += passed;
    sum.failed += failures.length;
    sum.skipped += skipped;
  }
  return sum;
}

/** The runs with results in a folder. */
export function readRuns(folder: string): TestRun[] {
  if (!existsSync(folder)) return [];
  const files = readdirSync(folder).filter((name) => name.endsWith(".json"));
  return files.map((file) => readJson<TestRun>(join(folder, file)));
}

/** The test files that the runs of a folder skipped or ran several times, each with the number of runs. */
export function notRunOnce(folder: string, root = REPOSITORY): [file: string, times: number][] {
  const ran = readRuns(folder).flatMap(({ files }) => files.map((file) => relative(root, file)));
  return filesOf(root, "**/*.test.ts")
    .filter((file) => !isIn([SCAFFOLDED_TESTS], file))
    .map((file): [string, number] => [file, ran.filter((each) => each === file).length])
    .filter(([, times]) => times !== 1);
}

/** A line for each test file with its seconds, the slowest first. */
export function durationLines(folder: string, root = REPOSITORY): string[] {
  return readRuns(folder)
    .flatMap(({ durationsMs = [], files }) => files.map((file, at) => ({ file, ms: durationsMs[at] ?? 0 })))
    .sort((one, other) => other.ms - one.ms)
    .map(({ file, ms }) => `${(ms / 1000).toFixed(1).padStart(8)} s  ${relative(root, file)}`);
}

/** Formats each failure with its file, its name and its message. */
export function failureLines(failures: readonly Failure[]): string {
  return failures.map(({ file, name, message }) => `  ${file}\n    ${name}\n${message}`).join("\n");
}

/**
 * `N passed, N failed, N skipped`, on a line of its own for programs that read the log. A step can fail without a
 * failed test, as the linter does. The line must not say "0 failed" then.
 *
 * @param unsteady how many of the failed tests passed in a second run. They count neither as passed nor as failed
 */
export function closingLine({ passed, failed, skipped }: Counts, failedSteps: number, unsteady = 0): string {
  return [
    `${passed} passed`,
    `${Math.max(failed - unsteady, failedSteps)} failed`,
    ...(skipped > 0 ? [`${skipped} skipped`] : []),
    ...(unsteady > 0 ? [`${unsteady} unsteady`] : []),
  ].join(", ");
}
