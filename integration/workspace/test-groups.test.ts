import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { groupOf, SUITES, suiteOf } from "../../scripts/lib/test-groups.ts";
import { compareTests } from "../../scripts/lib/test-order.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";

it.each([
  ["packages/a/test/b.test.ts", "quick"],
  ["adapters/a/test/b.mocked.test.ts", "quick"],
  ["packages/a/test/b.slow.test.ts", "simulations"],
  ["packages/conformance/test/b.slow.test.ts", "processes"],
  ["adapters/a/test/b.slow.test.ts", "processes"],
  ["integration/docs/b.test.ts", "processes"],
  ["integration/docs/b.slow.test.ts", "system"],
  ["integration/b.nightly.test.ts", "system"],
  ["integration/adapters/etcd/b.test.ts", "adapters"],
  ["integration/adapters/etcd/b.alone.nightly.test.ts", "alone"],
  ["integration/released/b.nightly.test.ts", "released"],
  ["integration/packaging/b.nightly.test.ts", "packaging"],
])("%s belongs to the group %s", (file, expected) => {
  expect(groupOf(file)).toBe(expected);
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
