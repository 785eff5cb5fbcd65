import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

it("a test run prints its progress, skipped tests, and the output of failed tests alone", () => {
  const test = {
    globals: true,
    reporters: [join(REPOSITORY, "scripts/lib/progress-reporter.ts")],
    setupFiles: [join(REPOSITORY, "scripts/lib/test-output.ts")],
  };
  using project = new Fixture({
    "vitest.config.mjs": `export default ${JSON.stringify({ test })};`,
    "good.test.js": `it("passes", () => { console.warn("noise"); process.stderr.write("noise"); }); it.skip("waits");`,
    "bad.test.js": `it("fails", () => { process.stderr.write(["a", "clue"].join(" ")); expect(1).toBe(2); });`,
  });
  const vitest = join(REPOSITORY, "node_modules/vitest/vitest.mjs");
  const options = { cwd: project.root, encoding: "utf8", env: { ...process.env, NO_COLOR: "1" } } as const;
  const { stdout, stderr, status } = spawnSync(process.execPath, [vitest, "run"], options);
  expect(status).toBe(1);
  expect(stdout).toContain("2 of 2 files, 1 with failures");
  expect(stdout).toContain("1 in good.test.js");
  expect(stderr).toContain("a clue");
  expect(stderr).toContain("expected 1 to be 2");
  expect(stdout + stderr).not.toContain("noise");
});
