import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import type { Reporter, TestModule, TestRunEndReason } from "vitest/node";
import { type Failure, RESULTS_VARIABLE, type TestRun } from "./results.ts";
import { STEP_VARIABLE } from "./steps.ts";
import { isExcusable } from "./unsteady.ts";
import { REPOSITORY } from "./workspace.ts";

/** The lines of an error that the summary shows. */
const MAX_LINES = 8;
const NO_FILE = "(no test file)";

/** Reporters for a vitest configuration; none unless {@link RESULTS_VARIABLE} is set. */
export function results(run: string): Reporter[] {
  const folder = process.env[RESULTS_VARIABLE];
  // Several steps may use one configuration, each in its own process.
  return folder === undefined ? [] : [new ResultsReporter(join(folder, `${run}-${process.pid}.json`))];
}

/** Writes a {@link TestRun}. Vitest's own JSON report lacks unhandled errors, and the causes of errors. */
class ResultsReporter implements Reporter {
  readonly #file: string;

  constructor(file: string) {
    this.#file = file;
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly unknown[], reason: TestRunEndReason): void {
    const count = (state: "passed" | "skipped") =>
      modules.flatMap(({ children }) => [...children.allTests(state)]).length;
    const failures = [...modules.flatMap(failuresOf), ...unhandled.map(unhandledFailure)];
    if (reason === "interrupted") failures.push(failure(NO_FILE, "the run was interrupted", []));
    const run: TestRun = {
      step: process.env[STEP_VARIABLE],
      files: modules.map(({ moduleId }) => moduleId),
      durationsMs: modules.map((module) => module.diagnostic().collectDuration + module.diagnostic().duration),
      passed: count("passed"),
      skipped: count("skipped"),
      failures,
    };
    mkdirSync(dirname(this.#file), { recursive: true });
    writeFileSync(this.#file, JSON.stringify(run));
  }
}

function failuresOf(module: TestModule): Failure[] {
  const file = relative(REPOSITORY, module.moduleId);
  // A file or a suite has errors of its own if it did not load, or if a hook such as `beforeAll` failed.
  const suites = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
  const found = [
    ...suites.map((suite) => failure(file, suite.type === "module" ? file : suite.fullName, suite.errors())),
    ...[...module.children.allTests("failed")].map((test) => failure(file, test.fullName, test.result().errors ?? [])),
  ];
  return found.length === 0 && module.state() === "failed" ? [failure(file, file, [])] : found;
}

function unhandledFailure(error: unknown): Failure {
  const { VITEST_TEST_PATH: path } = Object(error);
  const file = typeof path === "string" ? relative(REPOSITORY, path) : NO_FILE;
  return { ...failure(file, "an unhandled error or rejection", [error]), isExcusable: false };
}

function failure(file: string, name: string, errors: readonly unknown[]): Failure {
  const message = errors.map(excerpt).join("\n");
  return { file, name, message, isExcusable: errors.length > 0 && errors.every(isExcusable) };
}

function excerpt(error: unknown): string {
  const { message = String(error), name = "Error", stack = "" } = Object(error);
  // A stack has the message that the error was created with, which may have been extended since.
  const frames = `${stack}`.split("\n").filter((line) => /^\s+at /.test(line));
  return [...`${name}: ${message}`.split("\n"), ...frames]
    .filter((line) => line.trim() !== "")
    .slice(0, MAX_LINES)
    .map((line) => `      ${line}`)
    .join("\n");
}
