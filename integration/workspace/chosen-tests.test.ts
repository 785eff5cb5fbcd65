import { describe, expect, it } from "vitest";
import { stepsBefore } from "../../scripts/lib/chosen-tests.ts";

const BUILD = "npm run --silent build";
const LINT = "biome check --error-on-warnings";
const UNIT = "packages/core/test/a.test.ts";

describe("before its tests, npm test", () => {
  it.each([
    [
      "checks everything if it gets no path",
      [],
      UNIT,
      [BUILD, "tsc -p .", `${LINT} .`, "node scripts/check-dependencies.ts"],
    ],
    ["only lints a folder whose tests run on the sources", ["packages/core"], UNIT, [`${LINT} packages/core`]],
    ["lints the chosen files if it gets a part of a path", ["core/te"], UNIT, [`${LINT} ${UNIT}`]],
    ["builds for tests that start processes", ["integration"], "integration/a.test.ts", [BUILD, `${LINT} integration`]],
  ])("%s", (_, filters, file, commands) => {
    const steps = stepsBefore({ quick: [file], servers: [], filters });
    expect(steps.map(({ command }) => command.join(" "))).toEqual(commands);
  });
});
