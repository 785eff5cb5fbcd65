import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { transform } from "esbuild";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const page = readFileSync(join(REPOSITORY, "docs/reference/codes.md"), "utf8");
const lines = [...page.matchAll(/^\| (?:warn|error) \| `([^`]+)` \|/gm)].map(([, line = ""]) => line);
const files = globSync("{adapters,packages}/*/src/**/*.ts", { cwd: REPOSITORY })
  .map((file) => readFileSync(join(REPOSITORY, file), "utf8"))
  .filter((text) => lines.some((line) => text.includes(line)));
const WITHOUT_COMMENTS = { loader: "ts", minifyWhitespace: true, legalComments: "none", charset: "utf8" } as const;
const compiled = await Promise.all(files.map((text) => transform(text, WITHOUT_COMMENTS)));
const sources = compiled.map(({ code }) => code).join("\n");

it("the page on logging lists log messages", () => expect(lines.length).toBeGreaterThan(10));

it.each(lines)("the page on logging lists a message that exists outside of comments: %s", (line) => {
  expect(sources.includes(line)).toBe(true);
});
