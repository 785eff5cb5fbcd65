import { describe, expect, it } from "vitest";
import { markdownFiles } from "../../scripts/lib/example-check.ts";
import { checkLinks } from "../../scripts/lib/link-check.ts";
import { checkLinksOnSite } from "../../scripts/lib/site-links.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

const FENCE = "```";

function problems(files: Readonly<Record<string, string>>): string[] {
  using fixture = new Fixture(files);
  return checkLinks(fixture.root, markdownFiles(fixture.root));
}

describe("the link check", () => {
  it("finds no broken link in the documentation and the READMEs", () => {
    expect(checkLinks(REPOSITORY, markdownFiles(REPOSITORY))).toEqual([]);
  });

  it("accepts links to files, folders, headings and other sites", () => {
    const text =
      "# A page\n\n[b](docs/b.md#two-words) and [`its folder`](docs), [here](#a-page), [there](https://example.com/nope)";
    expect(problems({ "README.md": text, "docs/b.md": "## Two words\n\n[up](../README.md)" })).toEqual([]);
  });

  it.each([
    ["a missing file", "[b](c.md)", "c.md is not a file of the repository."],
    ["a page without its extension, which only works on the site", "[b](./b)", "./b is not a file of the repository."],
    ["a missing image", '![b](b.png "B")', "b.png is not a file of the repository."],
    ["a link definition", "[b]: c.md", "c.md is not a file of the repository."],
    ["a path from the root", "[b](/b)", "/b begins at the root of the site: use a path relative to this file."],
    ["a missing heading", "[b](b.md#words)", "b.md#words is not a heading of that page."],
    ["a missing heading of the same page", "see [b](#words)", "#words is not a heading of that page."],
    [
      "an anchor that works in the repository or on the site, but not in both",
      "[b](b.md#a--b)",
      "b.md#a--b is not a heading of that page.",
    ],
  ])("reports %s with its line", (_, link, problem) => {
    const files = { "docs/a.md": `# A\n\n${link}\n`, "docs/b.md": "## Two words\n\n## A + B\n" };
    expect(problems(files)).toEqual([`docs/a.md:3: ${problem}`]);
  });

  it("ignores links and headings in code", () => {
    const block = `${FENCE}sh\n# heading\na[0](x)\n${FENCE}\n`;
    expect(problems({ "a.md": `${block}\n\`a[0](x)\`\n\n[here](#heading)\n` })).toEqual([
      "a.md:8: #heading is not a heading of that page.",
    ]);
  });
});

describe("the check of the site's links", () => {
  function problemsOnSite(file: string, link: string): string[] {
    const others = ["docs/start/b.md", "docs/README.md", "adapters/b/README.md", "packages/core/README.md"];
    using fixture = new Fixture({ ...Object.fromEntries(others.map((name) => [name, ""])), [file]: `\n[b](${link})` });
    return checkLinksOnSite(fixture.root, markdownFiles(fixture.root));
  }

  it("finds no link in the documentation that is dead on the site", () => {
    expect(checkLinksOnSite(REPOSITORY, markdownFiles(REPOSITORY))).toEqual([]);
  });

  it.each([
    ["docs/start/a.md", "b.md#words"],
    ["docs/start/a.md", "../images/b.svg"],
    ["docs/start/a.md", "../../adapters/b/README.md"],
    ["docs/start/a.md", "../../packages/core/README.md"],
    ["docs/start/a.md", "../../packages/core/src/b.ts"],
    ["adapters/a/README.md", "../../docs/start/b.md"],
    ["README.md", "docs/images/b.svg"],
    ["CONTRIBUTING.md", "scripts"],
  ])("accepts in %s a link to %s", (file, link) => {
    expect(problemsOnSite(file, link)).toEqual([]);
  });

  it.each([
    ["docs/start/a.md", "../README.md"],
    ["docs/start/a.md", "../../packages/core/test"],
    ["docs/start/a.md", "../systemd/b.service"],
    ["adapters/a/README.md", "package.json"],
    ["README.md", "CONTRIBUTING.md"],
  ])("reports in %s a link to %s, with its line", (file, link) => {
    expect(problemsOnSite(file, link)).toEqual([expect.stringContaining(`${file}:2: ${link} is not on the site.`)]);
  });
});
