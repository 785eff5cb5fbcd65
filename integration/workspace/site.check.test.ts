import { globSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { sidebar } from "../../docs/.vitepress/sidebar.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const DOCS = join(REPOSITORY, "docs");
const pagesOf = (...patterns: string[]) => globSync(patterns, { cwd: DOCS }).map((page) => page.replaceAll("\\", "/"));

it("the contents, and so the sidebar, list every page once", () => {
  const pages = pagesOf("*.md", "*/*.md")
    .filter((page) => !/^(adapters\/|api\/|packages\/|index\.md|README\.md)/.test(page))
    .map((page) => `/${page.replace(/\.md$/, "")}`);
  const listed = sidebar().flatMap(({ items }) => items.map(({ link }) => link));
  expect(listed.sort()).toEqual(pages.sort());
});
