import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { GATE_PARTS } from "../../scripts/ci/gate.ts";
import { NIGHTLY_PARTS } from "../../scripts/ci/nightly.ts";
import { groupOf, isOfTier, SUITES, suiteOf } from "../../scripts/lib/test-groups.ts";
import { compareTests } from "../../scripts/lib/test-order.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";

it.each([
  ["packages/a/test/b.test.ts", "quick"],
  ["adapters/a/test/b.mocked.test.ts", "quick"],
  ["packages/a/test/b.long.mocked.test.ts", "long"],
  ["adapters/a/test/b.check.test.ts", "checks"],
  ["integration/docs/b.check.test.ts", "checks"],
  ["packages/a/test/b.slow.test.ts", "simulations"],
  ["packages/conformance/test/b.slow.test.ts", "processes"],
  ["adapters/a/test/b.slow.test.ts", "processes"],
  ["integration/docs/b.test.ts", "processes"],
  ["integration/docs/b.slow.test.ts", "servers"],
  ["integration/b.nightly.test.ts", "servers"],
  ["integration/adapters/etcd/b.test.ts", "servers"],
  ["integration/adapters/etcd/b.alone.nightly.test.ts", "alone"],
  ["integration/released/b.nightly.test.ts", "servers"],
  ["integration/packaging/b.nightly.test.ts", "packaging"],
])("%s belongs to the group %s", (file, expected) => {
  expect(groupOf(file)).toBe(expected);
});

it("the gate checks the discovery of each server", () => {
  const files = filesOf(REPOSITORY, "integration/adapters/**/{conformance,avahi}.test.ts");
  expect(new Set(files.map(suiteOf))).toEqual(new Set(Object.keys(SUITES)));
});

it("each nightly test is in exactly one part, and each path of a part has a test", () => {
  const files = filesOf(REPOSITORY, "**/*.test.ts").filter((file) => isOfTier(file, "nightly"));
  const parts = Object.values(NIGHTLY_PARTS).map(({ paths = [] }) => paths);
  const partsOf = (file: string) => parts.filter((paths) => paths.some((path) => file.includes(path)));
  expect(files.filter((file) => partsOf(file).length !== 1)).toEqual([]);
  expect(parts.flat().filter((path) => !files.some((file) => file.includes(path)))).toEqual([]);
});

it("the workflow has a job for each part", () => {
  const workflow = readFileSync(join(REPOSITORY, ".github/workflows/ci.yml"), "utf8");
  const lists = [...workflow.matchAll(/'(\[.+?\])'/g)].map(([, list]) => JSON.parse(list as string));
  expect(lists).toEqual([Object.keys(NIGHTLY_PARTS), GATE_PARTS]);
});

it("long files begin first", () => {
  const files = ["etcd/conformance", "consul/sessions"].map((name) => `integration/adapters/${name}.test.ts`);
  expect(files.toReversed().sort(compareTests)).toEqual(files);
});
