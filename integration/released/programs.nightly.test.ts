import { describe, expect, it } from "vitest";
import { COMPILERS } from "../../scripts/lib/compilers.ts";
import { RELEASES } from "./releases.ts";
import { findRelease } from "./support/released-packages.ts";
import { problemsOfExamples, problemsOfPrograms } from "./support/released-programs.ts";

it.for([5, 6] as const)("the programs of the releases compile with TypeScript %i", (version) => {
  expect(problemsOfPrograms(COMPILERS[version])).toEqual([]);
});

for (const commit of RELEASES) {
  const release = await findRelease(commit);

  describe(`the examples of release ${commit}`, () => {
    it.for([5, 6, 7] as const)("compile with today's packages and TypeScript %i", (version) => {
      expect(problemsOfExamples(release, COMPILERS[version])).toEqual([]);
    });
  });
}
