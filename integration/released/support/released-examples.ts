import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { checkExamples, markdownFiles, NEST_OPTIONS, usesNest } from "../../../scripts/lib/example-check.ts";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { filesOf, REPOSITORY, readJson } from "../../../scripts/lib/workspace.ts";
import type { Step } from "../changelog-steps.ts";
import type { Packages } from "./released-packages.ts";

const USER_DOCS = /^(README\.md$|docs\/(?!internals\/|decisions\/)|(packages|adapters|examples)\/[^/]+\/README\.md$)/;

/** The programs that a release shows to its users: the examples of its docs, and the projects in `examples/`. */
export class ReleasedExamples {
  /** The steps whose edits have changed no example. */
  readonly idleSteps: Step[] = [];
  readonly #folder: string;
  /** The edited pages and sources, by their paths in the release. */
  readonly #texts = new Map<string, string>();

  /** Reads the programs, and applies the steps to them. */
  constructor({ folder }: Packages, steps: readonly Step[]) {
    this.#folder = folder;
    const pages = markdownFiles(folder).filter((file) => USER_DOCS.test(file));
    for (const file of [...pages, ...filesOf(folder, "examples/*/{package.json,src/**/*.ts}")]) {
      this.#texts.set(file, readFileSync(join(folder, file), "utf8"));
    }
    for (const step of steps) if (!this.#apply(step)) this.idleSteps.push(step);
  }

  /** Compiles the examples of the docs with today's packages. @returns the errors, with their places in the release */
  problemsOfDocs(tsc: string): string[] {
    const root = this.#write();
    const pages = [...this.#texts.keys()].filter(isPage);
    return [false, true].flatMap((isNest) => {
      const { examples, problems } = checkExamples(root, pages, join(root, "work"), isNest ? NEST_OPTIONS : {}, {
        tsc,
        only: (example) => usesNest(example) === isNest,
      });
      if (examples === 0) throw new Error(`${this.#folder} has no examples.`);
      return problems;
    });
  }

  /** Compiles each project with today's packages, and with its own options unless they are given. @returns the errors */
  problemsOfProjects(tsc: string, options: object = {}): string[] {
    const cwd = this.#write();
    const configs = filesOf(this.#folder, "examples/*/tsconfig.json");
    if (configs.length === 0) throw new Error(`${this.#folder} has no projects.`);
    return configs.flatMap((config) => {
      // Its references lead to the packages of the release, so they are left out.
      const { references: _, ...own } = readJson<Record<string, object>>(join(this.#folder, config));
      writeFileSync(
        join(cwd, config),
        JSON.stringify({ ...own, compilerOptions: { ...own.compilerOptions, ...options } }),
      );
      const args = ["-p", config, "--noEmit", "--pretty", "false"];
      const { error, status, stderr, stdout } = spawnSync(tsc, args, { cwd, encoding: "utf8" });
      if (error !== undefined) throw error;
      return status === 0 ? [] : `${stdout}${stderr}`.trimEnd().split("\n");
    });
  }

  /** @returns whether the step has changed any code. The prose of a page does not count */
  #apply({ by, files, replace }: Step): boolean {
    let hasChanged = false;
    for (const [file, before] of this.#texts) {
      if (files !== undefined && file.search(files) < 0) continue;
      const after = before.replaceAll(replace, by);
      this.#texts.set(file, after);
      hasChanged ||= codeOf(file, after) !== codeOf(file, before);
    }
    return hasChanged;
  }

  /** Writes the files for the current test. They are in the repository, where the compiler finds today's packages. */
  #write(): string {
    const cache = join(REPOSITORY, "integration/.cache");
    mkdirSync(cache, { recursive: true });
    const root = mkdtempSync(join(cache, "released-examples-"));
    onTestFinished(() => rmSync(root, { recursive: true, force: true }));
    for (const [file, text] of this.#texts) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), text);
    }
    return root;
  }
}

const isPage = (file: string) => file.endsWith(".md");

function codeOf(file: string, text: string): string {
  return isPage(file) ? `${examplesIn(text).map(({ code, context }) => context + code)}` : text;
}
