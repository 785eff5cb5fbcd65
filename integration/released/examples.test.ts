import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { COMPILERS } from "../../scripts/lib/compilers.ts";
import { STEPS } from "./changelog-steps.ts";
import { LAST_RELEASE } from "./releases.ts";
import { ReleasedExamples } from "./support/released-examples.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const examples = new ReleasedExamples(await findRelease(LAST_RELEASE), STEPS);

const ADVICE = "Keep what the release shows, or add a step to CHANGELOG.md and to changelog-steps.ts";

describe(`with today's packages and the steps of CHANGELOG.md`, () => {
  it(`the examples in the user docs of release ${LAST_RELEASE} compile`, () => {
    expect(examples.problemsOfDocs(COMPILERS[7]), ADVICE).toEqual([]);
  });

  it(`the projects in examples/ of release ${LAST_RELEASE} compile`, () => {
    expect(examples.problemsOfProjects(COMPILERS[7]), ADVICE).toEqual([]);
  });
});

describe("each step of changelog-steps.ts", () => {
  it("is named in CHANGELOG.md", () => {
    const changelog = readFileSync(join(TODAY.folder, "CHANGELOG.md"), "utf8");
    expect(STEPS.filter(({ name }) => !changelog.includes(`\`${name}\``))).toEqual([]);
  });

  it("changes an example", () => {
    expect(examples.idleSteps, "A step that no example needs belongs only in CHANGELOG.md").toEqual([]);
  });
});
