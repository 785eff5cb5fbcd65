import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { adapterNames } from "../../docs/.vitepress/adapters.ts";
import { REPOSITORY, SCOPE, workspacePackages } from "../../scripts/lib/workspace.ts";

it("the page about packages lists every package and its dependencies", () => {
  const page = readFileSync(join(REPOSITORY, "docs/reference/packages.md"), "utf8");
  const rows = [...page.matchAll(/^\| `(@rollcall\/[\w.-]+)` \| .+ \| (.+) \|$/gm)];
  const listed = rows.map(([, name, needs]) => [name, needs]);

  const actual = workspacePackages().map(({ manifest }) => {
    const needs = Object.keys({ ...manifest.peerDependencies, ...manifest.dependencies });
    return [manifest.name, needs.map((name) => name.replace(SCOPE, "")).join(", ") || "nothing"];
  });
  expect(listed.map(normalized).sort()).toEqual(actual.map(normalized).sort());
});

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

function normalized([name, needs = ""]: (string | undefined)[]): string {
  return `${name}: ${needs.split(", ").sort().join(", ")}`;
}
