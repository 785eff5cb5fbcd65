import { join } from "node:path";
import { beforeAll, expect, it } from "vitest";
import { type ChosenTests, chosenTests, otherScripts, TEST_SCRIPTS } from "../../scripts/lib/chosen-tests.ts";
import {
  CLUSTER_TEST,
  isIn,
  NIGHTLY_TESTS,
  needBuild,
  PACKED_TESTS,
  SCAFFOLDED_TESTS,
} from "../../scripts/lib/test-groups.ts";
import { filesOf, REPOSITORY, readJson, workspacePackages } from "../../scripts/lib/workspace.ts";

let all: ChosenTests;
beforeAll(async () => {
  all = await chosenTests([]);
});

it("each test file belongs to exactly one script", () => {
  // CI leaves out the nightly tests with a variable.
  const isCounted = (file: string) => !isIn([PACKED_TESTS, SCAFFOLDED_TESTS, ...NIGHTLY_TESTS], file);
  const chosen = Object.values(all.files).flat().filter(isCounted);
  expect(chosen.sort()).toEqual(filesOf(REPOSITORY, "**/*.test.ts").filter(isCounted).sort());
});

it("each project of vitest has a script in package.json", () => {
  const { scripts } = readJson<{ scripts: object }>(join(REPOSITORY, "package.json"));
  expect(Object.keys(all.files).sort()).toEqual(Object.keys(TEST_SCRIPTS).sort());
  expect(Object.keys(scripts)).toEqual(expect.arrayContaining(Object.keys(TEST_SCRIPTS)));
});

it("npm test has tests of each package that has any, and one test of integration", () => {
  const quick = all.files.test ?? [];
  const tested = workspacePackages().filter(
    ({ folder }) => filesOf(REPOSITORY, `${folder}/test/**/*.test.ts`).length > 0,
  );
  expect(tested.filter(({ folder }) => !quick.some((file) => file.startsWith(`${folder}/`)))).toEqual([]);
  expect(quick.filter((file) => file.startsWith("integration/"))).toEqual([CLUSTER_TEST]);
});

it("npm test builds for tests that start processes, and not for tests that run on the sources", () => {
  expect([needBuild([CLUSTER_TEST]), needBuild(["packages/core/test/a.test.ts"])]).toEqual([true, false]);
});

it("a script names the commands for the chosen tests that it leaves out", () => {
  const chosen = { files: { test: ["a"], "test:simulations": ["b"] }, filters: ["packages/swim"] };
  expect(otherScripts("test", chosen)).toMatch(/^.*\n {2}npm run test:simulations -- packages\/swim {2}long.*\n$/);
  expect(otherScripts("test", { ...chosen, files: { test: ["a"] } })).toBe("");
});
