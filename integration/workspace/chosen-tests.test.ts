import { beforeAll, expect, it } from "vitest";
import { type ChosenTests, chosenTests, hintAt } from "../../scripts/lib/chosen-tests.ts";
import { isIn, needBuild, SCAFFOLDED_TESTS } from "../../scripts/lib/test-groups.ts";
import { filesOf, REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";

let all: ChosenTests;
beforeAll(async () => {
  all = await chosenTests([]);
});

it("each test file belongs to exactly one script and one project", () => {
  const files = filesOf(REPOSITORY, "**/*.test.ts").filter((file) => !isIn([SCAFFOLDED_TESTS], file));
  expect([...all.quick, ...all.slow].sort()).toEqual(files);
});

it("npm test runs exactly the tests of packages and adapters that are not long, slow, nightly or checks", () => {
  const files = filesOf(REPOSITORY, "{packages,adapters}/*/test/**/*.test.ts");
  expect(all.quick.toSorted()).toEqual(
    files.filter((file) => !/\.(long(\.mocked)?|slow|nightly|check)\.test\.ts$/.test(file)),
  );
});

it("npm test has tests of each package that has any", () => {
  const tested = workspacePackages().filter(
    ({ folder }) => filesOf(REPOSITORY, `${folder}/test/**/*.test.ts`).length > 0,
  );
  expect(tested.filter(({ folder }) => !all.quick.some((file) => file.startsWith(`${folder}/`)))).toEqual([]);
});

it("npm test builds for tests that start processes, and not for tests that run on the sources", () => {
  expect(needBuild(["packages/cluster/test/processes.long.test.ts"])).toBe(true);
  expect(needBuild(["packages/core/test/a.test.ts"])).toBe(false);
});

it("a script names the command for the chosen tests that it leaves out", () => {
  const chosen = { quick: [], slow: ["a", "b"], filters: ["packages/swim"] };
  expect(hintAt("slow", chosen)).toBe("To run 2 slow test files: npm run test:slow -- packages/swim\n");
  expect(hintAt("quick", chosen)).toBe("");
});
