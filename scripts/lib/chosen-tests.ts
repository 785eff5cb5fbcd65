import { relative } from "node:path";
import { createVitest, parseCLI } from "vitest/node";
import { REPOSITORY } from "./workspace.ts";

/** The npm scripts that run tests, each with its purpose. */
export const TEST_SCRIPTS = {
  test: "each package and adapter, and one real cluster of processes",
  "test:simulations": "long simulations of faults and of large clusters",
  "test:integration": "several packages together, with real sockets and processes",
  "test:docs": "the programs of the documentation",
  "test:tooling": "the scripts, the harness and the tools of this repository",
  "test:servers": "all that needs real servers, network namespaces or minutes",
} as const;

export type TestScript = keyof typeof TEST_SCRIPTS;

/** The test files that vitest arguments select. */
export interface ChosenTests {
  /** By the script that runs them, and relative to the root. */
  readonly files: Readonly<Partial<Record<TestScript, readonly string[]>>>;
  /** The parts of paths among the arguments. */
  readonly filters: readonly string[];
}

/** @throws Error if the arguments are invalid, with the reason */
export async function chosenTests(args: readonly string[]): Promise<ChosenTests> {
  const before = process.env.NODE_ENV;
  const { filter, options } = parseCLI(["vitest", "run", ...args]);
  const vitest = await createVitest("test", { ...options, watch: false, reporters: [] });
  try {
    const files: Partial<Record<TestScript, string[]>> = {};
    for (const { moduleId, project } of await vitest.globTestSpecifications(filter)) {
      const script = scriptOf(project.name);
      files[script] = [...(files[script] ?? []), relative(REPOSITORY, moduleId)];
    }
    return { files, filters: filter };
  } finally {
    await vitest.close();
    // Vite sets NODE_ENV, and child processes would inherit it.
    if (before === undefined) delete process.env.NODE_ENV;
  }
}

/** The commands that run the chosen tests which `script` leaves out, each with its purpose. Empty if there are none. */
export function otherScripts(script: TestScript, { files, filters }: ChosenTests): string {
  const others = (Object.keys(TEST_SCRIPTS) as TestScript[]).filter((each) => each !== script && each in files);
  if (others.length === 0) return "";
  const commandOf = (each: TestScript) =>
    ["npm run", each, ...(filters.length > 0 ? ["--", ...filters] : [])].join(" ");
  const width = Math.max(...others.map((each) => commandOf(each).length));
  const lines = others.map((each) => `  ${commandOf(each).padEnd(width)}  ${TEST_SCRIPTS[each]}`);
  return `Other scripts run further tests:\n${lines.join("\n")}\n`;
}

function scriptOf(project: string): TestScript {
  const [word] = project.split("-");
  return word === "quick" ? "test" : (`test:${word}` as TestScript);
}
