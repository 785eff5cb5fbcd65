import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, describe, expect, it, vi } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

// Runs the programs of the pages with four changes: any free port, no wait for a second node, a new database, and a
// shutdown at the end.
const START = 'const system = await ClusterSystem.start("shop");';
const folder = join(REPOSITORY, "integration/.cache/guide");
const data = temporaryFolder("guide", afterAll);

/** The programs on a page, each as the path of a module. */
function programsOf(page: string): string[] {
  const examples = examplesIn(readFileSync(join(REPOSITORY, `docs/${page}.md`), "utf8"));
  mkdirSync(folder, { recursive: true });
  return examples
    .filter(({ code }) => code.includes(START) && !code.includes("for await"))
    .map(({ code }, index) => {
      const file = join(folder, `${page.replace("/", "-")}-${index}.ts`);
      const anyPort = START.replace(
        '"shop"',
        '"shop", (settings) => { settings.node.port = 0; settings.leadership.minimumMembers = 1; }',
      );
      const changed = code.replace(START, anyPort).replace('"shop.db"', JSON.stringify(join(data, "shop.db")));
      const dispose = code.includes("const store =") ? "await store[Symbol.asyncDispose]();\n" : "";
      writeFileSync(file, `${changed}\nawait system.shutdown();\n${dispose}`);
      return file;
    });
}

describe.each([
  ["actors/basics", [["2"], ["2"]], [["Welcome, you"]], []],
  ["actors/pools", [["750"]], [["Hello, you"]]],
  ["discovery/without-a-backend", [["lobby opens here"], ["Hello"]]],
])("the programs on the page %s", (page, ...expected) => {
  const programs = programsOf(page);

  afterEach(() => {
    vi.restoreAllMocks();
  });

  it("are all covered by this test", () => {
    expect(programs).toHaveLength(expected.length);
  });

  it.each(programs.map((program, index) => [index + 1, program, expected[index]] as const))(
    "print the output that the page shows: program %d",
    async (_, program, lines) => {
      const printed: string[][] = [];
      vi.spyOn(console, "log").mockImplementation((...what: unknown[]) => {
        printed.push(what.map(String));
      });
      await import(program);
      expect(printed).toEqual(lines);
    },
  );
});
