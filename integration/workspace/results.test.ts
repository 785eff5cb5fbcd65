import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  closingLine,
  durationLines,
  failureLines,
  notRunOnce,
  readResults,
  type TestRun,
} from "../../scripts/lib/results.ts";
import { Fixture } from "./fixture.ts";

const FAILURE = { file: "one.test.ts", name: "counting goes on", message: "      Error: no", isExcusable: false };

const run = (parts: Partial<TestRun>) => JSON.stringify({ files: [], passed: 0, skipped: 0, failures: [], ...parts });

describe("readResults", () => {
  it("adds up the results of all runs in a folder", () => {
    using fixture = new Fixture({
      "tests.json": run({ passed: 40, failures: [FAILURE], skipped: 2 }),
      "packages.json": run({ passed: 2, skipped: 1 }),
    });
    expect(readResults(fixture.root)).toEqual({ passed: 42, failed: 1, skipped: 3 });
  });

  it("returns zeros for a folder without results", () => {
    expect(readResults("/nonexistent")).toEqual({ passed: 0, failed: 0, skipped: 0 });
  });
});

describe("notRunOnce", () => {
  it("lists the test files that did not run, and those that ran several times", () => {
    const files = ["packages/a/test/one.test.ts", "integration/two.test.ts", "docs/three.test.ts"] as const;
    using fixture = new Fixture({
      ...Object.fromEntries(files.map((file) => [file, ""])),
      "packages/create-discovery/with-backend/test/lease.test.ts": "",
      "node_modules/x.test.ts": "",
    });
    const ran = (...names: string[]) => run({ files: names.map((name) => join(fixture.root, name)) });
    fixture.write("results/tests-1.json", ran(files[0], files[1]));
    fixture.write("results/tests-2.json", ran(files[1]));
    expect(notRunOnce(join(fixture.root, "results"), fixture.root)).toEqual([
      [files[2], 0],
      [files[1], 2],
    ]);
  });
});

it("the durations list the files of all runs, the slowest first", () => {
  using fixture = new Fixture({
    "one.json": run({ files: ["/a.test.ts", "/b.test.ts"], durationsMs: [900, 61_000] }),
    "two.json": run({ files: ["/c.test.ts"], durationsMs: [2_000] }),
  });
  const lines = durationLines(fixture.root, "/").map((line) => line.trim());
  expect(lines).toEqual(["61.0 s  b.test.ts", "2.0 s  c.test.ts", "0.9 s  a.test.ts"]);
});

describe("failureLines", () => {
  it("shows the file, the name and the message of a failure", () => {
    expect(failureLines([FAILURE])).toBe("  one.test.ts\n    counting goes on\n      Error: no");
  });
});

describe("closingLine", () => {
  it.each([
    [{ passed: 5, failed: 0, skipped: 0 }, 0, "5 passed, 0 failed"],
    [{ passed: 5, failed: 2, skipped: 1 }, 1, "5 passed, 2 failed, 1 skipped"],
    [{ passed: 5, failed: 0, skipped: 0 }, 1, "5 passed, 1 failed"],
  ])("summarises %o with %i failed steps as: %s", (counts, failedSteps, line) => {
    expect(closingLine(counts, failedSteps)).toBe(line);
  });

  it("counts tests that passed only in their second run neither as passed nor as failed", () => {
    expect(closingLine({ passed: 5, failed: 2, skipped: 1 }, 0, 2)).toBe("5 passed, 0 failed, 1 skipped, 2 unsteady");
  });
});
