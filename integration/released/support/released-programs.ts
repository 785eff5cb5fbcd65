import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { checkExamples, markdownFiles } from "../../../scripts/lib/example-check.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { COMPILER_OPTIONS } from "./compatibility.ts";
import type { Packages } from "./released-packages.ts";

/** The compiler options that a NestJS project has. */
const NEST_OPTIONS = { emitDecoratorMetadata: true, experimentalDecorators: true, isolatedModules: true };

/** Compiles the examples of a release's documentation with today's packages. */
export function problemsOfExamples({ folder }: Packages, tsc: string): readonly string[] {
  const files = markdownFiles(folder);
  const forNest = files.filter((file) => file.includes("nestjs"));
  const others = files.filter((file) => !forNest.includes(file));
  const { examples, problems } = checkExamples(folder, others, workFolder(), {}, tsc);
  if (examples === 0) throw new Error(`${folder} has no examples.`);
  return [...problems, ...checkExamples(folder, forNest, workFolder(), NEST_OPTIONS, tsc).problems];
}

/** Compiles the folder `programs` with today's packages. */
export function problemsOfPrograms(tsc: string): readonly string[] {
  const cwd = workFolder();
  const compilerOptions = { ...COMPILER_OPTIONS, lib: ["esnext"], allowImportingTsExtensions: true };
  const include = [join(import.meta.dirname, "../programs")];
  writeFileSync(join(cwd, "tsconfig.json"), JSON.stringify({ compilerOptions, include }));
  const { error, status, stdout } = spawnSync(tsc, ["-p", ".", "--pretty", "false"], { cwd, encoding: "utf8" });
  if (error !== undefined) throw error;
  return status === 0 ? [] : stdout.trimEnd().split("\n");
}

/** A folder for this test. It is in the repository, where the compiler finds the packages. */
function workFolder(): string {
  const folder = mkdtempSync(join(REPOSITORY, ".cache/released-programs-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
