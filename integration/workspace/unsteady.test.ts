import { execFile } from "node:child_process";
import { symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, describe, expect, it } from "vitest";
import { type Failure, RESULTS_VARIABLE, readRuns, type TestRun } from "../../scripts/lib/results.ts";
import { STEP_VARIABLE, type StepResult } from "../../scripts/lib/steps.ts";
import { ONLY_TESTS_FAILED, runAgain } from "../../scripts/lib/unsteady.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

const failedStep = (name: string, code = ONLY_TESTS_FAILED): StepResult => ({
  name,
  outcome: "failed",
  seconds: 1,
  code,
});
const noServer = (file: string): Failure => ({ file, name: "a test", message: "", isExcusable: true });
const assertion = (file: string): Failure => ({ ...noServer(file), isExcusable: false });
const runOf = (step: string, ...failures: Failure[]): TestRun => ({ step, files: [], passed: 0, skipped: 0, failures });
const SERVERS = "tests with servers";

/** @param outcome of the second run */
async function judge(steps: readonly StepResult[], runs: readonly TestRun[], outcome: "passed" | "failed" = "passed") {
  const again: string[] = [];
  const { results, ...failures } = await runAgain(steps, runs, async (files) => {
    again.push(...files);
    return [{ name: "again", outcome, seconds: 1 }];
  });
  return {
    again,
    failedSteps: results.filter((result) => result.outcome === "failed").map(({ name }) => name),
    ...failures,
  };
}

describe("a failed step of CI", () => {
  it("passes if only servers did not start, and the files pass alone", async () => {
    const failures = ["a", "b", "a"].map(noServer);
    expect(await judge([failedStep(SERVERS)], [runOf(SERVERS, ...failures)])).toEqual({
      again: ["a", "b"],
      failedSteps: [],
      unsteady: failures,
      failed: [],
    });
  });

  it.each<[string, StepResult, Failure[]]>([
    ["an assertion failed", failedStep(SERVERS), [assertion("a")]],
    ["an assertion failed beside a server", failedStep(SERVERS), [noServer("a"), assertion("a")]],
    ["more files failed than a busy machine explains", failedStep(SERVERS), [..."abcde"].map(noServer)],
    ["it reported no failure", failedStep(SERVERS), []],
    ["a required server was not used, too", failedStep(SERVERS, 1), [noServer("a")]],
    ["it is another step that ended with 2", failedStep("packages"), [noServer("a")]],
  ])("has no second run if %s", async (_, step, failures) => {
    expect(await judge([step], [runOf(step.name, ...failures)])).toEqual({
      again: [],
      failedSteps: [step.name],
      unsteady: [],
      failed: failures,
    });
  });

  it.each([
    ["an assertion", [assertion("a")]],
    ["no results", []],
  ])("with %s stays failed when the second run of the servers passes", async (_, failed) => {
    const runs = [runOf("test", ...failed), runOf(SERVERS, noServer("b"))];
    expect(await judge([failedStep("test"), failedStep(SERVERS)], runs)).toEqual({
      again: ["b"],
      failedSteps: ["test"],
      unsteady: [noServer("b")],
      failed,
    });
  });

  it("stays failed if its second run fails", async () => {
    expect(await judge([failedStep(SERVERS)], [runOf(SERVERS, noServer("b"))], "failed")).toMatchObject({
      failedSteps: [SERVERS, "again"],
      unsteady: [],
      failed: [noServer("b")],
    });
  });
});

const from = (file: string) => JSON.stringify(join(REPOSITORY, file));

const IMPORTS = `
  import assert from "node:assert";
  import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
  import { until } from ${from("integration/harness/until.ts")};
  import { Child } from ${from("integration/harness/processes/child.ts")};
  import { ServerProcess } from ${from("integration/harness/servers/server-process.ts")};
  import { check, within } from ${from("packages/conformance/src/verdict.ts")};
  import { DiscoveryError } from "@rollcall/core";
  const never = () => new Promise(() => {});
  const noServer = () => ServerProcess.start("none", () => ({ command: ["false"], ready: never }));
`;

/** The bodies of failing tests, and whether they may run again. */
const TESTS: [name: string, isExcusable: boolean, body: string][] = [
  ["expect.poll that runs out", false, "await expect.poll(() => 1, { timeout: 1 }).toBe(2)"],
  ["until that runs out", false, "await until(() => false, () => 'never', 1)"],
  ["a signal that times out", false, "throw new DOMException('late', 'TimeoutError')"],
  ["a request that a server has not finished in time", false, "throw new DiscoveryError('TIMED_OUT', 'late')"],
  ["a request that a server has refused", false, "throw new DiscoveryError('UNAVAILABLE', 'timed out')"],
  ["a wait of a conformance case", false, "await within(never(), 1, 'late')"],
  [
    "a line that a process does not print in time",
    false,
    "const child = new Child(['sleep', '600']); onTestFinished(() => child.kill()); await child.line(() => true, 1)",
  ],
  ["a server that does not start", true, "await noServer()"],
  ["a process that ends before its line", false, "await new Child(['false']).line(() => true)"],
  ["a failed assertion", false, "expect(2).toBeLessThan(1)"],
  ["a failed check of a conformance case", false, "check(false, 'two owners')"],
  ["an assertion whose message tells of a timeout", false, "assert.fail('Test timed out in 5ms')"],
  ["an assertion inside a wait", false, "await until(() => expect(2).toBe(1), () => 'never', 60_000)"],
  [
    "an error that a server's start has caused",
    false,
    "await noServer().catch((cause) => { throw new Error('no', { cause }); })",
  ],
  [
    "a server that does not start, followed by a failed assertion",
    false,
    "onTestFinished(() => expect(2).toBe(1)); await noServer()",
  ],
];

/** Runs vitest on test files, with the reporter of CI. */
async function runVitest(files: Readonly<Record<string, string>>): Promise<TestRun> {
  using fixture = new Fixture({
    ...files,
    "vitest.config.mjs": `
      import { results } from ${from("scripts/lib/results-reporter.ts")};
      export default { cacheDir: "cache", test: { testTimeout: 60_000, maxWorkers: 1, reporters: results("tests") } };`,
  });
  symlinkSync(join(REPOSITORY, "node_modules"), join(fixture.root, "node_modules"));
  const folder = join(fixture.root, "results");
  const env = { ...process.env, [RESULTS_VARIABLE]: folder, [STEP_VARIABLE]: SERVERS };
  const vitest = join(REPOSITORY, "node_modules/vitest/vitest.mjs");
  const running = promisify(execFile)(process.execPath, [vitest, "run"], { cwd: fixture.root, env });
  await expect(running).rejects.toMatchObject({ code: 1 });
  return readRuns(folder)[0] as TestRun;
}

describe("in a real run of vitest", () => {
  let run: TestRun;
  beforeAll(async () => {
    run = await runVitest({
      "errors.test.js": `${IMPORTS}
        ${TESTS.map(([name, , body]) => `it(${JSON.stringify(name)}, async () => { ${body} });`).join("\n")}
        it("a test that times out", never, 1);
        describe("a hook that times out", () => { beforeAll(never, 1); it("is skipped", () => {}); });
        describe("a hook that throws", () => { beforeAll(() => expect(2).toBe(1)); it("is skipped", () => {}); });
        it("passes", () => {});`,
      "unloadable.test.js": "throw new Error('no')",
    });
  });

  it.each<readonly [string, boolean]>([
    ...TESTS.map(([name, isExcusable]) => [name, isExcusable] as const),
    ["a test that times out", false],
    ["a hook that times out", false],
    ["a hook that throws", false],
    ["unloadable.test.js", false],
  ])("%s is excusable: %s", (name, isExcusable) => {
    expect(run.failures.filter((failure) => basename(failure.name) === name)).toMatchObject([{ isExcusable }]);
  });

  it("the results have the step, the counts and the messages", () => {
    expect(run).toMatchObject({ step: SERVERS, passed: 1, skipped: 2, files: { length: 2 } });
    expect(run.failures.find(({ name }) => name === "a failed assertion")?.message).toMatch(
      /^ {6}AssertionError: expected 2 to be less than 1\n +at .*errors.test.js/,
    );
  });

  it("an unhandled rejection keeps a step failed even if it only says that a server did not start", async () => {
    const rejecting = await runVitest({
      "rejection.test.js": `${IMPORTS}
        it("has no server", noServer);
        it("passes", async () => {
          void Promise.reject(await noServer().catch((error) => error));
          await new Promise((resolve) => setImmediate(resolve));
        });`,
    });
    expect(rejecting.failures).toMatchObject([
      { name: "has no server", isExcusable: true },
      { name: "an unhandled error or rejection", file: expect.stringContaining("rejection.test.js") },
    ]);
    expect(await judge([failedStep(SERVERS)], [rejecting])).toMatchObject({ failedSteps: [SERVERS], unsteady: [] });
  });
});
