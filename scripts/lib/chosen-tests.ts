import { existsSync } from "node:fs";
import { join, relative } from "node:path";
import { createVitest, parseCLI } from "vitest/node";
import type { Step } from "./steps.ts";
import { needBuild } from "./test-groups.ts";
import { REPOSITORY } from "./workspace.ts";

/** The test files that vitest arguments select, relative to the root. */
export interface ChosenTests {
  /** Run by `npm test`. */
  readonly quick: readonly string[];
  /** Run by `npm run test:servers`. */
  readonly servers: readonly string[];
  /** The parts of paths among the arguments. */
  readonly filters: readonly string[];
}

/** @throws Error if the arguments are invalid, with the reason */
export async function chosenTests(args: readonly string[]): Promise<ChosenTests> {
  const before = process.env.NODE_ENV;
  const { filter, options } = parseCLI(["vitest", "run", ...args]);
  const vitest = await createVitest("test", { ...options, watch: false, reporters: [] });
  try {
    const chosen = await vitest.globTestSpecifications(filter);
    const filesOf = (isServers: boolean) =>
      chosen
        .filter(({ project }) => project.name.startsWith("servers") === isServers)
        .map(({ moduleId }) => relative(REPOSITORY, moduleId));
    return { quick: filesOf(false), servers: filesOf(true), filters: filter };
  } finally {
    await vitest.close();
    // Vite sets NODE_ENV, and child processes would inherit it.
    if (before === undefined) delete process.env.NODE_ENV;
  }
}

/** The steps before the tests of `npm test`: all checks, or with filters only what the chosen tests need. */
export function stepsBefore({ quick, filters }: ChosenTests): Step[] {
  const build: Step = { name: "build", command: ["npm", "run", "--silent", "build"], essential: true };
  const lint = (paths: readonly string[]): Step => ({
    name: "lint",
    command: ["biome", "check", "--error-on-warnings", ...paths],
  });
  if (filters.length === 0) {
    const types: Step = { name: "types of tests", command: ["tsc", "-p", "."] };
    return [build, types, lint(["."]), { name: "dependencies", command: ["node", "scripts/check-dependencies.ts"] }];
  }
  const arePaths = filters.every((filter) => existsSync(join(REPOSITORY, filter)));
  return [...(needBuild(quick) ? [build] : []), lint(arePaths ? filters : quick)];
}
