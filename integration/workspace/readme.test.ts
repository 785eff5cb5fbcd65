import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { adapterNames, REPOSITORY } from "../../scripts/lib/workspace.ts";

it.each([
  ["README", "README.md", (page: string) => `(docs/${page})`],
  ["site's list of pages", "docs/.vitepress/config.ts", (page: string) => `link: "/${page.replace(/\.md$/, "")}"`],
])("the %s links to every page", (_, file, linkTo) => {
  const text = readFileSync(join(REPOSITORY, file), "utf8");
  const pages = globSync(["guide/*.md", "reference/*.md", "*.md"], { cwd: join(REPOSITORY, "docs") })
    .map((page) => page.replaceAll("\\", "/"))
    .filter((page) => page !== "index.md");
  expect(pages.length).toBeGreaterThan(0);
  expect(pages.filter((page) => !text.includes(linkTo(page)))).toEqual([]);
});

it("the README links to the README of every adapter", () => {
  const text = readFileSync(join(REPOSITORY, "README.md"), "utf8");
  expect(adapterNames().filter((name) => !text.includes(`]: adapters/${name}/README.md`))).toEqual([]);
});
