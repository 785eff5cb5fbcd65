import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import {
  isIn,
  LONE_TESTS,
  NIGHTLY_TESTS,
  SIMULATION_TESTS,
  SLOW_TESTS,
  SUITES,
  suiteOf,
} from "../../scripts/lib/test-groups.ts";
import { compareTests } from "../../scripts/lib/test-order.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";

it.each([
  ["packages/a/test/b.test.ts", []],
  ["packages/a/test/b.slow.test.ts", ["slow", "simulations"]],
  ["packages/conformance/test/b.slow.test.ts", ["slow"]],
  ["integration/adapters/etcd/b.test.ts", ["slow"]],
  ["integration/b.nightly.test.ts", ["slow", "nightly"]],
  ["integration/b.alone.nightly.test.ts", ["slow", "nightly", "alone"]],
])("%s belongs to the groups %j", (file, expected) => {
  const groups = Object.entries({
    slow: SLOW_TESTS,
    nightly: NIGHTLY_TESTS,
    alone: LONE_TESTS,
    simulations: SIMULATION_TESTS,
  });
  expect(groups.filter(([, group]) => isIn(group, file)).map(([name]) => name)).toEqual(expected);
});

it("the suite of each server has tests, and a job in the workflow", () => {
  const withTests = new Set(filesOf(REPOSITORY, "integration/adapters/**/*.test.ts").map(suiteOf));
  const workflow = readFileSync(join(REPOSITORY, ".github/workflows/ci.yml"), "utf8");
  const jobs = /part: \[system, (.+)\]/.exec(workflow)?.[1]?.split(", ") ?? [];
  expect(Object.keys(SUITES).filter((name) => !withTests.has(name) || !jobs.includes(name))).toEqual([]);
});

it("suites run one after the other, and each begins with its long files", () => {
  const names = ["consul/conformance", "consul/sessions", "etcd/leases", "etcd/cluster"];
  const files = names.map((name) => `integration/adapters/${name}.test.ts`);
  expect(files.toReversed().sort(compareTests)).toEqual(files);
});
