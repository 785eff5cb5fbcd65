import { execFile } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { describe, expect, it } from "vitest";
import { checkExamples, markdownFiles } from "../../scripts/lib/example-check.ts";
import { REPOSITORY, workspacePackages } from "../../scripts/lib/workspace.ts";
import { exceptionsOf, NO_EXCEPTIONS } from "./intended-changes.ts";
import { FIRST_RELEASE, RELEASES } from "./releases.ts";
import { COMPILER_OPTIONS, incompatibilities } from "./support/compatibility.ts";
import { DeclarationFiles } from "./support/declaration-files.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";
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

/** The compiler options that a NestJS project has. */
const NEST_OPTIONS = { emitDecoratorMetadata: true, experimentalDecorators: true, isolatedModules: true };

it.for(RELEASES)("the list of exceptions for release %s has not grown", (commit) => {
  const { notForPrograms, madeByRollcall } = exceptionsOf(commit);
  const names = [...Object.keys(notForPrograms), ...Object.keys(madeByRollcall)];
  expect(names.sort()).toEqual(commit === FIRST_RELEASE ? GRANTED : []);
});

for (const commit of RELEASES) {
  const release = (await findRelease(commit)) ?? TODAY;

  describe.skipIf(release === TODAY)(`programs written for release ${commit}`, () => {
    it("find all exports of that release unchanged", () => {
      const hint = "keep the old declaration, and make new members optional";
      expect(incompatibilities(release.folder, TODAY.folder, exceptionsOf(commit)), hint).toEqual([]);
    });

    it("reach nothing from a system that the comparison leaves out", () => {
      const reached = typesOfSystem(release.folder);
      expect(reached).toEqual(expect.arrayContaining(["ActorRef", "DeadLetters", "NodeSingletons", "Membership"]));
      const members = Object.keys(exceptionsOf(commit).notForPrograms).filter((name) => !name.endsWith(".constructor"));
      expect(members.filter((name) => reached.includes(name.replace(/\..*/, "")))).toEqual([]);
    });

    it("compile with today's packages, like the examples of that release's documentation", ({ onTestFinished }) => {
      const workFolder = join(REPOSITORY, `.cache/released-examples-${commit}`);
      onTestFinished(() => rmSync(workFolder, { recursive: true, force: true }));
      const files = markdownFiles(release.folder);
      const forNest = files.filter((file) => file.includes("nestjs"));
      const others = files.filter((file) => !forNest.includes(file));
      const { examples, problems } = checkExamples(release.folder, others, workFolder);
      expect(examples).toBeGreaterThan(0);
      expect(problems).toEqual([]);
      expect(checkExamples(release.folder, forNest, workFolder, NEST_OPTIONS).problems).toEqual([]);
    });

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
    await run(join(REPOSITORY, "node_modules/.bin/tsc"), "-p", ".");
    return JSON.parse((await run(process.execPath, "program.mts")).stdout);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}
