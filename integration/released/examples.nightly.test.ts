import { expect, it } from "vitest";
import { COMPILERS } from "../../scripts/lib/compilers.ts";
import { STEPS } from "./changelog-steps.ts";
import { LAST_RELEASE } from "./releases.ts";
import { ReleasedExamples } from "./support/released-examples.ts";
import { findRelease } from "./support/released-packages.ts";

const examples = new ReleasedExamples(await findRelease(LAST_RELEASE), STEPS);

it.for([5, 6] as const)(
  `the programs of release ${LAST_RELEASE} compile with today's packages and TypeScript %i`,
  (version) => {
    const tsc = COMPILERS[version];
    // TypeScript 5 does not know the target of these projects, es2025.
    const options = version === 5 ? { target: "esnext" } : {};
    expect([...examples.problemsOfDocs(tsc), ...examples.problemsOfProjects(tsc, options)]).toEqual([]);
  },
);
