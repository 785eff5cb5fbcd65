import { execFile } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { COMPILERS } from "../../scripts/lib/compilers.ts";
import { workspacePackages } from "../../scripts/lib/workspace.ts";
import { breaksOf, exceptionsOf, NO_EXCEPTIONS } from "./intended-changes.ts";
import { FIRST_RELEASE, LAST_RELEASE, RELEASES } from "./releases.ts";
import { COMPILER_OPTIONS, incompatibilities } from "./support/compatibility.ts";
import { DeclarationFiles } from "./support/declaration-files.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";
import { problemsOfExamples, problemsOfPrograms } from "./support/released-programs.ts";
import { usesOf } from "./support/type-uses.ts";

/** The exceptions that the first release may have. Remove entries, but never add one. */
const GRANTED = [
  "ActorRuntime.constructor",
  "ClusterControl.constructor",
  "ClusterExplanation",
  "ConformanceCase.run",
  "Ping",
  "SimulationFailure.constructor",
];

it.for(RELEASES)("the list of exceptions for release %s has not grown", (commit) => {
  const { notForPrograms, madeByRollcall } = exceptionsOf(commit);
  const names = [...Object.keys(notForPrograms), ...Object.keys(madeByRollcall)];
  expect(names.sort()).toEqual(commit === FIRST_RELEASE ? GRANTED : []);
});

it("the programs of the releases compile with TypeScript 7", () => {
  expect(problemsOfPrograms(COMPILERS[7])).toEqual([]);
});

for (const commit of RELEASES) {
  const release = await findRelease(commit);

  describe(`programs written for release ${commit}`, () => {
    it("find all exports of that release unchanged", () => {
      const hint = "keep the old declaration, and make new members optional";
      const breaks = breaksOf(commit).map((message) => expect.stringMatching(message));
      expect(incompatibilities(release.folder, TODAY.folder, exceptionsOf(commit)), hint).toEqual(breaks);
    });

    it("reach nothing from a system that the comparison leaves out", () => {
      const reached = typesOfSystem(release.folder);
      expect(reached).toEqual(expect.arrayContaining(["ActorRef", "DeadLetters", "NodeSingletons", "Membership"]));
      const members = Object.keys(exceptionsOf(commit).notForPrograms).filter((name) => !name.endsWith(".constructor"));
      expect(members.filter((name) => reached.includes(name.replace(/\..*/, "")))).toEqual([]);
    });

    // programs.nightly.test.ts compiles the examples of all releases.
    if (commit === LAST_RELEASE) {
      it("compile with today's packages, like the examples of that release's documentation", () => {
        expect(problemsOfExamples(release, COMPILERS[7])).toEqual([]);
      });
    }

    if (commit !== FIRST_RELEASE) return;
    it("compile and run with today's packages if they use all that a system has", async () => {
      const [then, now] = await Promise.all([runWholeSystem(release), runWholeSystem(TODAY)]);
      expect(now.results).toEqual(then.results);
      expect(then.members).toContain("actors.singletons.explain");
      expect(then.members.filter((member) => !now.members.includes(member))).toEqual([]);
    });
  });
}

/** The names of all types that a program can reach from a `ClusterSystem`, through members, results and parameters. */
function typesOfSystem(release: string): string[] {
  const files = new DeclarationFiles(release, workspacePackages(release));
  const system = files.exportsOf(files.resolve("", "@rollcall/cluster") ?? "").get("ClusterSystem");
  const { given, made } = usesOf(files, system ? [system.declared] : [], NO_EXCEPTIONS);
  return [...given, ...made].map(({ name }) => name);
}

/** Compiles and runs `programs/whole-system.ts` with these packages. @returns what it prints */
async function runWholeSystem(packages: Packages): Promise<{ results: unknown; members: string[] }> {
  mkdirSync(join(packages.folder, ".cache"), { recursive: true });
  const cwd = mkdtempSync(join(packages.folder, ".cache/whole-system-"));
  const run = (program: string, ...args: string[]) =>
    promisify(execFile)(program, args, { cwd, timeout: 60_000 }).catch((cause) => {
      throw new Error(`${cause.message}${cause.stdout}`, { cause });
    });
  try {
    copyFileSync(new URL("programs/whole-system.ts", import.meta.url), join(cwd, "program.mts"));
    writeFileSync(join(cwd, "tsconfig.json"), JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
    await run(COMPILERS[7], "-p", ".");
    return JSON.parse((await run(process.execPath, "program.mts")).stdout);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
