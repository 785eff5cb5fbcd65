import { expect, it } from "vitest";
import { sidebar } from "../../docs/.vitepress/sidebar.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";

it("the contents, and so the sidebar, list every page once", () => {
  const pages = filesOf(REPOSITORY, "docs/**/*.md")
    .map((file) => file.slice("docs".length, -".md".length))
    .filter((page) => page !== "/index" && page !== "/README");
  const listed = sidebar().flatMap(({ items }) => items.map(({ link }) => link));
  expect(listed.sort()).toEqual(pages.sort());
});
