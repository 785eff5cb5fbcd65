import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

// Runs the tests that the page and the testkit's README show, with vitest instead of node:test.
const pages = ["docs/start/testing.md", "packages/testkit/README.md"];
const tests = pages
  .flatMap((page) => examplesIn(readFileSync(join(REPOSITORY, page), "utf8")))
  .filter(({ code }) => code.includes('from "node:test"'));
if (tests.length < 6) throw new Error("The pages have fewer than six tests.");

const folder = join(REPOSITORY, "integration/.cache/guide");
mkdirSync(folder, { recursive: true });
for (const [index, { code }] of tests.entries()) {
  const file = join(folder, `testing-your-cluster-${index}.ts`);
  writeFileSync(file, code.replace('from "node:test"', 'from "vitest"'));
  await import(file);
}
