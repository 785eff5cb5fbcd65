import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { withBundle } from "./lib/bundle.ts";
import { SEARCH_MUTANTS } from "./mutants/search-mutants.ts";

// The tests in packages/membership/test/record show that the same families have no violation without a fault.
it.each(SEARCH_MUTANTS)("the search of the cluster record finds a fault: $fault", async (mutant) => {
  const { stdout } = await withBundle("record-search", [mutant], (program) =>
    promisify(execFile)(process.execPath, [program, mutant.family]),
  );
  expect(JSON.parse(stdout)).toHaveProperty("violation");
});
