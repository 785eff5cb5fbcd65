import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { docstringOnSite, isSourceLink } from "../../docs/.vitepress/docstrings.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

const read = (...path: string[]) => readFileSync(join(REPOSITORY, ...path), "utf8");
const paragraphs = filesOf(REPOSITORY, "docs/*/*.md").flatMap((page) =>
  read(page)
    .split("\n\n")
    .map((text) => ({ page, text })),
);
const sourceLinksIn = (text: string) =>
  [...text.matchAll(/\[`?([^[\]`]+)`?\]\(([^)]+)\)/g)]
    .map(([, name = "", target = ""]) => ({ name, target }))
    .filter(({ target }) => isSourceLink(target));

it("each paragraph of the manual that refers to a docstring links to its source file", () => {
  const referring = paragraphs.filter(
    ({ text }) => !text.startsWith("<!--") && /docstring|`[A-Z]\w+` describes/.test(text),
  );
  expect(referring).not.toEqual([]);
  expect(referring.filter(({ text }) => sourceLinksIn(text).length === 0)).toEqual([]);
});

it("each link to a source file names a declaration that this file exports", () => {
  const links = paragraphs.flatMap(({ page, text }) => sourceLinksIn(text).map((link) => ({ page, ...link })));
  const wrong = links.filter(
    ({ name, page, target }) => !new RegExp(`^export [a-z ]+ ${name}\\b`, "m").test(read(dirname(page), target)),
  );
  expect(links).not.toEqual([]);
  expect(wrong).toEqual([]);
});

it("the site links a name to the page of the API that describes it, and refuses an unknown or ambiguous name", () => {
  const folder = temporaryFolder("api", onTestFinished);
  // The headings are as typedoc-plugin-markdown 4 writes them with `useCustomAnchors`.
  const twice = "### Twice {#twice}\n\nText.\n\n";
  writeFileSync(join(folder, "a.md"), `${twice}### Pool {#pool}\n\nRe-exports [Pool](b.md#pool)\n`);
  writeFileSync(join(folder, "b.md"), `${twice}### pool() {#pool-1}\n\nText.\n\n### Pool {#pool}\n\nText.\n`);
  expect(docstringOnSite("pool", folder)).toBe("/api/b.md#pool-1");
  expect(docstringOnSite("Pool", folder)).toBe("/api/b.md#pool");
  expect(() => docstringOnSite("Missing", folder)).toThrow('"Missing"');
  expect(() => docstringOnSite("Twice", folder)).toThrow('"Twice"');
});
