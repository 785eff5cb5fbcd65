import { relative } from "node:path";
import { createVitest, parseCLI } from "vitest/node";
import type { Step } from "./steps.ts";
import { GROUP_VARIABLE, type GroupName, groupOf } from "./test-groups.ts";
import { REPOSITORY } from "./workspace.ts";

/** The test files that vitest arguments select, relative to the root. */
export interface ChosenTests {
  /** The files of `npm test`. */
  readonly quick: readonly string[];
  /** The files of `npm run test:slow`. */
  readonly slow: readonly string[];
  /** The parts of paths among the arguments. */
  readonly filters: readonly string[];
}

/** @throws Error if the arguments are invalid, with the reason */
export async function chosenTests(args: readonly string[]): Promise<ChosenTests> {
  const before = process.env.NODE_ENV;
  const { filter, options } = parseCLI(["vitest", "run", ...args]);
  const vitest = await createVitest("test", { ...options, watch: false, reporters: [] });
  try {
    const quick: string[] = [];
    const slow: string[] = [];
    for (const { moduleId } of await vitest.globTestSpecifications(filter)) {
      const file = relative(REPOSITORY, moduleId).replaceAll("\\", "/");
      (groupOf(file) === "quick" ? quick : slow).push(file);
    }
    return { quick, slow, filters: filter };
  } finally {
    await vitest.close();
    // Vite sets NODE_ENV, and child processes would inherit it.
    if (before === undefined) delete process.env.NODE_ENV;
  }
}

/** Names the command that runs the chosen tests of one kind. Empty if there are none. */
export function hintAt(kind: "quick" | "slow", { filters, [kind]: files }: ChosenTests): string {
  if (files.length === 0) return "";
  const command = [
    kind === "quick" ? "npm test" : "npm run test:slow",
    ...(filters.length > 0 ? ["--", ...filters] : []),
  ];
  return `To run ${files.length} ${kind} test ${files.length === 1 ? "file" : "files"}: ${command.join(" ")}\n`;
}

/** Runs those tests of a group that the arguments of vitest select. */
export function testStep(group: GroupName, args: readonly string[] = [], env: Step["env"] = {}): Step {
  return { name: `tests: ${group}`, command: ["vitest", "run", ...args], env: { ...env, [GROUP_VARIABLE]: group } };
}
