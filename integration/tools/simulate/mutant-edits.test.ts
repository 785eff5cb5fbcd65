import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { MUTANTS } from "./mutants/mutants.ts";
import { SEARCH_MUTANTS } from "./mutants/search-mutants.ts";

// The mutants themselves take minutes. A change that outdates one has to fail at once.
it.each([...MUTANTS, ...SEARCH_MUTANTS])(
  "the code that a mutant replaces exists exactly once: $fault",
  ({ file, edits }) => {
    const source = readFileSync(join(REPOSITORY, file), "utf8");
    expect(edits.map(([find]) => find).filter((find) => source.split(find).length !== 2)).toEqual([]);
  },
);
