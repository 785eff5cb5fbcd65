/**
 * Which failed tests may run a second time in CI. The error decides, and not a list of files. If all errors say that a
 * server did not start, in at most four files, those files run once more, alone. Their failed tests are reported as
 * *unsteady*.
 *
 * A server that did not start says nothing about Rollcall. Any other occasional failure can be a race, such as two
 * holders of one lease. A deadlock or a lost message looks like a slow machine, and rarely repeats alone.
 */
import type { Failure, TestRun } from "./results.ts";
import { allPassed, type StepResult } from "./steps.ts";

/** The exit code of `npm run test:slow` if only tests failed, and its other steps passed. */
export const ONLY_TESTS_FAILED = 2;

/** The step whose tests start servers. */
export const SERVERS_STEP = "tests with servers";

/** More failed files than this are not caused by a busy machine. */
const MAX_FILES = 4;

/**
 * Whether an error of a test, as vitest reports it, says that a server did not start. A timeout is not excused, because
 * a deadlock looks the same.
 */
export function isExcusable(error: unknown): boolean {
  return Object(error).name === "ServerStartError";
}

/** The steps and failures of a run of CI, after the second run. */
export interface Verdict {
  /** The given steps, followed by the second run. */
  readonly results: readonly StepResult[];
  /** The failures whose second run has passed. */
  readonly unsteady: readonly Failure[];
  readonly failed: readonly Failure[];
}

/**
 * Gives the tests with servers a second run if all their failures are excusable. Their step passes if that run does.
 *
 * @param runAlone runs the failed files
 */
export async function runAgain(
  results: readonly StepResult[],
  runs: readonly TestRun[],
  runAlone: (files: readonly string[]) => Promise<readonly StepResult[]>,
): Promise<Verdict> {
  const failed = runs.flatMap(({ failures }) => failures);
  const ofServers = runs.filter(({ step }) => step === SERVERS_STEP).flatMap(({ failures }) => failures);
  const first = results.find(({ code, name }) => name === SERVERS_STEP && code === ONLY_TESTS_FAILED);
  const files = filesToRunAgain(ofServers);
  if (first === undefined || files.length === 0) return { results, unsteady: [], failed };

  const second = await runAlone(files);
  if (!allPassed(second)) return { results: [...results, ...second], unsteady: [], failed };
  return {
    results: [...results.with(results.indexOf(first), { ...first, outcome: "passed" }), ...second],
    unsteady: ofServers,
    failed: failed.filter((failure) => !ofServers.includes(failure)),
  };
}

function filesToRunAgain(failures: readonly Failure[]): string[] {
  const files = [...new Set(failures.map(({ file }) => file))];
  return files.length <= MAX_FILES && failures.every((failure) => failure.isExcusable) ? files : [];
}
