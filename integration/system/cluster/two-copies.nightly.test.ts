import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { startProgram } from "../../harness/processes/start-program.ts";

const TODAY = join(REPOSITORY, "packages/cluster");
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
  elsewhere: "ClusterError",
  stopped: ["stopped", "UNKNOWN_ACTOR"],
  down: true,
  errors: [],
};

describe("a program with two copies of the package", () => {
  it("works with objects from both copies", async () => {
    const copy = copyOfToday();
    expect(await run(TODAY, copy)).toEqual(EVERYTHING);
    expect(await run(copy, TODAY)).toEqual(EVERYTHING);
  });
});
