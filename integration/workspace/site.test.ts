import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { runInNewContext } from "node:vm";
import { expect, it, onTestFinished } from "vitest";
import { MOVED, redirectPage } from "../../docs/.vitepress/redirects.ts";
import { sidebar } from "../../docs/.vitepress/sidebar.ts";
import { checkLinks } from "../../scripts/lib/link-check.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

const DOCS = join(REPOSITORY, "docs");
const pagesOf = (...patterns: string[]) => globSync(patterns, { cwd: DOCS }).map((page) => page.replaceAll("\\", "/"));

it("the contents, and so the sidebar, list every page once", () => {
  const pages = pagesOf("*.md", "*/*.md")
    .filter((page) => !/^(adapters\/|api\/|decisions\/|index\.md|README\.md)/.test(page))
    .map((page) => `/${page.replace(/\.md$/, "")}`);
  const listed = sidebar().flatMap(({ items }) => items.map(({ link }) => link));
  expect(listed.sort()).toEqual([...pages, "/decisions/"].sort());
});

it("each former address leads to a page and a heading that exist", () => {
  const folder = temporaryFolder("moved", onTestFinished);
  const docs = encodeURI(relative(folder, DOCS).replaceAll("\\", "/"));
  const links = Object.values(MOVED).map((to) => `[moved](${docs}/${to.replace(/#|$/, ".md$&")})`);
  writeFileSync(join(folder, "links.md"), links.join("\n"));
  expect(checkLinks(folder, ["links.md"])).toEqual([]);
});

it.each([
  ["guide/metrics", "#rollcallsplit", "/site/reference/metrics#rollcallsplit"],
  ["production/metrics", "#rollcallsplit", "/site/reference/metrics#rollcallsplit"],
  ["guide/environments", "#blue-and-green", "/site/production/deploys#blue-and-green"],
  ["guide/receptionist", "", "/site/actors/pools#the-receptionist"],
  ["guide/receptionist", "#finding", "/site/actors/pools#finding"],
])("the former address %s%s redirects to %s", (page, hash, expected) => {
  const script = /<script>(.*)<\/script>/.exec(redirectPage(page, "/site/"))?.[1] ?? "";
  expect(runInNewContext(script, { location: { hash, replace: (to: string) => to } })).toBe(expected);
});

it.each(
  pagesOf(
    "../README.md",
    "start/*.md",
    "actors/which-kind.md",
    "production/{checklist,backends,deploys,partitions}.md",
  ),
)("%s does without the words of the internals", (page) => {
  const text = readFileSync(join(DOCS, page), "utf8").replaceAll(/\]\([^)]*\)|DNS records/g, "");
  expect(text.match(/\b(records?|tenures?|slots?|identity)\b/gi)).toBeNull();
});
