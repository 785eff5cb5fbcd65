/** Which failed tests may run a second time in CI. See docs/decisions/0013-second-run-alone.md. */
import type { Failure, TestRun } from "./results.ts";
import { allPassed, type StepResult } from "./steps.ts";

/** The exit code of `npm test` if only tests failed, and build, lint and dependencies passed. */
export const ONLY_TESTS_FAILED = 2;

/** The steps whose failed tests may run a second time. */
const TEST_STEPS: readonly string[] = ["npm test", "servers"];

/** More failed files than this in one step are not caused by a busy machine. */
const MAX_FILES = 4;

const EXCUSABLE_NAMES: readonly unknown[] = [
  // Of vitest.
  "TestTimeoutError",
  "HookTimeoutError",
  // Of Playwright, and of `AbortSignal.timeout`.
  "TimeoutError",
  // Of the helpers in `integration`.
  "WaitTimeoutError",
  "ServerStartError",
];

/** `expect.poll` throws the last error of its matcher, and marks it only with this cause. */
const POLL_TIMEOUT = "Matcher did not succeed in time.";

/** Whether an error of a test, as vitest reports it, is a timeout or a server that did not start. */
export function isExcusable(error: unknown): boolean {
  const { cause, code, name, operator } = Object(error) as Record<string, unknown>;
  // An adapter has waited for its server. The timeout of a call to an actor is not excused: the call may be lost.
  if (name === "DiscoveryError") return code === "TIMED_OUT";
  // The conformance suites throw only assertion errors, and mark their waits with the operator.
  return EXCUSABLE_NAMES.includes(name) || operator === "timeout" || Object(cause).message === POLL_TIMEOUT;
}

/** The steps and failures of a run of CI, after the second runs. */
export interface Verdict {
  /** The given steps, followed by the second runs. */
  readonly results: readonly StepResult[];
  /** The failures of steps whose second run has passed. */
  readonly unsteady: readonly Failure[];
  readonly failed: readonly Failure[];
}

/**
 * Gives a second run to each step whose failures are all excusable. The step passes if that run does.
 *
 * @param runAlone runs the failed files of a step
 */
export async function runAgain(
  results: readonly StepResult[],
  runs: readonly TestRun[],
  runAlone: (step: string, files: readonly string[]) => Promise<readonly StepResult[]>,
): Promise<Verdict> {
  const seconds: StepResult[] = [];
  const excused = new Set<string | undefined>();
  const failuresOf = (isWanted: (step: string | undefined) => boolean) =>
    runs.filter(({ step }) => isWanted(step)).flatMap(({ failures }) => failures);
  for (const { code, name } of results) {
    if (!TEST_STEPS.includes(name) || code !== ONLY_TESTS_FAILED) continue;
    const files = filesToRunAgain(failuresOf((step) => step === name));
    if (files.length === 0) continue;
    const second = await runAlone(name, files);
    seconds.push(...second);
    if (allPassed(second)) excused.add(name);
  }
  const firsts = results.map(
    (result): StepResult => (excused.has(result.name) ? { ...result, outcome: "passed" } : result),
  );
  return {
    results: [...firsts, ...seconds],
    unsteady: failuresOf((step) => excused.has(step)),
    failed: failuresOf((step) => !excused.has(step)),
  };
}

function filesToRunAgain(failures: readonly Failure[]): string[] {
  const files = [...new Set(failures.map(({ file }) => file))];
  return files.length <= MAX_FILES && failures.every((failure) => failure.isExcusable) ? files : [];
}
