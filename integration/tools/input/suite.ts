import { expect, it } from "vitest";
import { TODAY } from "../../released/support/released-packages.ts";
import { PATH_NAMES, type PathName, planner } from "./plan.ts";
import { explain } from "./shrink.ts";
import { tryInputs } from "./try-inputs.ts";

/** Defines one test for each path. */
export function inputIsOnlyData(seedsOf: (name: PathName) => readonly number[]): void {
  const plan = planner(TODAY);

  it.for(PATH_NAMES)("input that becomes %s arrives unchanged or is refused", { timeout: 600_000 }, async (name) => {
    for (const seed of seedsOf(name)) {
      const run = plan(name, seed);
      const failure = (await tryInputs(run)).find(({ verdict }) => verdict === "failed");
      if (failure) expect.fail(await explain(run, failure));
    }
  });
}
