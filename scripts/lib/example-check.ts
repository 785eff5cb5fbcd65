import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { COMPILERS } from "./compilers.ts";
import type { Problem } from "./dependency-check.ts";
import { type Example, examplesIn } from "./examples.ts";
import { filesOf } from "./workspace.ts";

/** How many examples there are, and a line `file:line:column: message` for each error. */
export interface ExampleReport {
  readonly examples: number;
  readonly problems: readonly Problem[];
}

export interface CheckOptions {
  readonly tsc?: string;
  /** Chooses the examples to compile. Default: all. */
  readonly only?: (example: Example) => boolean;
}

/** The compiler options that a NestJS project has. */
export const NEST_OPTIONS = { emitDecoratorMetadata: true, experimentalDecorators: true, isolatedModules: true };

/** NestJS needs its own kind of decorators, and shares a page with other frameworks. */
export const usesNest = ({ code }: Example): boolean => /from "@(rollcall\/)?nestjs/.test(code);

/** The Markdown files of a tree, relative to it, without installed and generated ones. */
export const markdownFiles = (root: string): string[] => filesOf(root, "**/*.md");

/**
 * Compiles every example as a separate module against the built packages, as a user's project would.
 *
 * @param workFolder is emptied first. It has to be in the repository, where the packages are found.
 * @param compilerOptions add to the strict ones.
 */
export function checkExamples(
  root: string,
  files: readonly string[],
  workFolder: string,
  compilerOptions: Readonly<Record<string, boolean>> = {},
  { tsc = COMPILERS[7], only = () => true }: CheckOptions = {},
): ExampleReport {
  rmSync(workFolder, { recursive: true, force: true });
  mkdirSync(workFolder, { recursive: true });
  const written = new Map<string, { file: string; example: Example }>();
  for (const file of files) {
    const folder = file.replaceAll(/[^\w.-]/g, "-");
    mkdirSync(join(workFolder, folder), { recursive: true });
    for (const example of examplesIn(readFileSync(join(root, file), "utf8")).filter(only)) {
      // Other examples of the page can import one that begins with its name.
      const own = `${folder}/${/^\/\/ ([\w.-]+\.ts)$/m.exec(example.code)?.[1] ?? `${example.line}.ts`}`;
      const name = written.has(own) ? `${folder}/${example.line}.ts` : own;
      writeFileSync(join(workFolder, name), moduleOf(example));
      written.set(name, { file, example });
    }
  }
  writeFileSync(join(workFolder, "package.json"), JSON.stringify({ type: "module" }));
  const tsconfig = { compilerOptions: { ...COMPILER_OPTIONS, ...compilerOptions } };
  writeFileSync(join(workFolder, "tsconfig.json"), JSON.stringify(tsconfig));
  if (written.size === 0) return { examples: 0, problems: [] };

  const { stdout, status, error } = spawnSync(tsc, ["-p", ".", "--pretty", "false"], {
    cwd: workFolder,
    encoding: "utf8",
  });
  if (error !== undefined) throw error;
  const problems = status === 0 ? [] : stdout.trimEnd().split("\n");
  return { examples: written.size, problems: problems.map((line) => inMarkdown(line, written)) };
}

const COMPILER_OPTIONS = {
  module: "nodenext",
  target: "esnext",
  lib: ["esnext"],
  types: ["node"],
  strict: true,
  exactOptionalPropertyTypes: true,
  noUncheckedIndexedAccess: true,
  skipLibCheck: true,
  noEmit: true,
  allowImportingTsExtensions: true,
};

/** Puts the example's context before its code. */
function moduleOf({ context, code }: Example): string {
  return `${context}${code}\nexport {};\n`;
}

function inMarkdown(message: string, written: ReadonlyMap<string, { file: string; example: Example }>): Problem {
  const [, name = "", line, column, rest] = /^(.+)\((\d+),(\d+)\): (.+)$/.exec(message) ?? [];
  const source = written.get(name);
  if (source === undefined) return message;
  const { file, example } = source;
  const contextLines = example.context.split("\n").length - 1;
  return `${file}:${example.line + Number(line) - 1 - contextLines}:${column}: ${rest}`;
}
