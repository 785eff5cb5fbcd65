import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const page = readFileSync(join(REPOSITORY, "docs/production/logging.md"), "utf8");
const lines = [...page.matchAll(/^\| (?:warn|error) \| `([^`]+)` \|/gm)].map(([, line = ""]) => line);
const sources = globSync("packages/*/src/**/*.ts", { cwd: REPOSITORY })
  .map((file) => readFileSync(join(REPOSITORY, file), "utf8"))
  .join("\n");

it("the page on logging lists log messages", () => expect(lines.length).toBeGreaterThan(10));

it.each(lines)("the page on logging lists a message that exists in the sources: %s", (line) => {
  expect(sources.includes(line)).toBe(true);
});
