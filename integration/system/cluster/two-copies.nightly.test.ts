import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { RELEASES } from "../../released/releases.ts";
import { findRelease } from "../../released/support/released-packages.ts";

const releases = await Promise.all(RELEASES.map(findRelease));

const PACKAGE = "packages/cluster";
const TODAY = join(REPOSITORY, PACKAGE);
/** The packages that a second installation duplicates, and that keep state per copy. */
const COPIED = ["membership", "actors", "cluster"];

/**
 * A second copy of the built package, as an installation creates it. It is inside the repository, where it finds the
 * other packages.
 */
function copyOfToday(): string {
  const cache = join(REPOSITORY, ".cache");
  mkdirSync(cache, { recursive: true });
  const folder = mkdtempSync(join(cache, "copy-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const scope = join(folder, "node_modules/@rollcall");
  for (const name of COPIED) {
    for (const part of ["package.json", "dist"]) {
      cpSync(join(REPOSITORY, "packages", name, part), join(scope, name, part), { recursive: true });
    }
  }
  return join(scope, "cluster");
}

/**
 * Runs a program whose nodes come from one copy of the package, and all other objects from another. @returns its
 * results
 */
async function run(systems: string, others: string): Promise<unknown> {
  const program = startProgram(`${import.meta.dirname}/programs/two-copies.ts`, { args: [systems, others] });
  const { code } = await program.exited;
  expect([code, program.stderr]).toEqual([0, ""]);
  return JSON.parse(program.stdout);
}

const EVERYTHING = {
  calls: [1, 2],
  sent: 3,
  options: 4,
  error: true,
  found: true,
  singleton: 1,
  waited: 1,
  order: 0,
  elsewhere: "ClusterError",
  stopped: ["stopped", "UNKNOWN_ACTOR"],
  down: true,
  errors: [],
};

/** What a release does not do with objects from another copy, as the first or the second copy of the program. */
const MISSING: Readonly<Record<string, { readonly asFirst: object; readonly asSecond: object }>> = {
  "98cbdf9": {
    // It does not check the system of a node.
    asFirst: { elsewhere: undefined },
    // Its functions do not recognise references and nodes.
    asSecond: { options: "ActorError", order: "TypeError" },
  },
};

describe("a program with two copies of the package", () => {
  it("works with objects from both copies", async () => {
    const copy = copyOfToday();
    expect(await run(TODAY, copy)).toEqual(EVERYTHING);
    expect(await run(copy, TODAY)).toEqual(EVERYTHING);
  });

  for (const { commit, folder } of releases) {
    it(`works with a copy of release ${commit}, except for features that the release does not have`, async () => {
      const released = join(folder, PACKAGE);
      const { asFirst = {}, asSecond = {} } = MISSING[commit] ?? {};
      expect(await run(released, TODAY)).toEqual({ ...EVERYTHING, ...asFirst });
      expect(await run(TODAY, released)).toEqual({ ...EVERYTHING, ...asSecond });
    });
  }
});
