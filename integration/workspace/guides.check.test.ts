import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { PACKED_GUIDES, packGuides } from "../../scripts/guides/guides.ts";
import { writeLlmsText } from "../../scripts/guides/llms.ts";
import { POINTER } from "../../scripts/guides/pointer.ts";
import { outdatedFiles } from "../../scripts/lib/derived-files.ts";
import { checkLinks, linksIn } from "../../scripts/lib/link-check.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

const FENCE = "```";
const FILES = {
  "package.json": JSON.stringify({ description: "Clustering." }),
  "README.md": "# Rollcall\n<!-- #region front -->\nSee [B](docs/start/b.md).\n<!-- #endregion front -->\nThe rest.\n",
  "docs/README.md": "# Contents\n\nRead on.\n\n## Start\n\nFirst these.\n\n- [B](start/b.md): about\n  two lines\n",
  "docs/index.md": "The front page of the site",
  "docs/start/b.md": "# B\n",
  "docs/images/new.svg": "<svg/>",
  "docs/api/index.md": "Generated for the site",
  "docs/node_modules/tool/README.md": "Installed",
  "adapters/etcd/package.json": JSON.stringify({ name: "@rollcall/etcd", description: "For etcd." }),
  "adapters/etcd/README.md": `# etcd\n\nSee [B](../../docs/start/b.md).\n\n${POINTER}\n`,
};

/** The guides of a repository that has one further page, `docs/start/a.md`. */
function guidesWith(page: string): Record<string, string> {
  using fixture = new Fixture({ ...FILES, "docs/start/a.md": page, [`${PACKED_GUIDES}/removed.md`]: "" });
  packGuides(fixture.root);
  const folder = join(fixture.root, PACKED_GUIDES);
  return Object.fromEntries(filesOf(folder, "**/*.*").map((file) => [file, readFileSync(join(folder, file), "utf8")]));
}

describe("the guides", () => {
  it("contain each page, picture and README, and nothing from the site or an earlier build", () => {
    const expected = ["README.md", "adapters/etcd.md", "images/new.svg", "introduction.md", "start/a.md", "start/b.md"];
    expect(Object.keys(guidesWith(""))).toEqual(expected);
  });

  it("contain a README with its links moved, and without its pointer to the guides", () => {
    expect(guidesWith("")["adapters/etcd.md"]).toBe("# etcd\n\nSee [B](../start/b.md).\n");
  });

  it.each([
    ["[etcd](../../adapters/etcd/README.md#leases)", "[etcd](../adapters/etcd.md#leases)"],
    ["[two\nlines](../../adapters/etcd)", "[two\nlines](../adapters/etcd.md)"],
    ["[name]: ../../README.md#top", "[name]: ../introduction.md#top"],
    ['<a href="../../README.md">', '<a href="../introduction.md">'],
    ["[![A](../../docs/images/new.svg)](../../README.md)", "[![A](../images/new.svg)](../introduction.md)"],
    ["[`Lease[]`](../../packages/core/src/lease.ts)", "`Lease[]` (`packages/core/src/lease.ts` in the repository)"],
    ["[the list](../../integration/old/README.md#a)", "the list (`integration/old/README.md` in the repository)"],
    ["[`LICENSE`](../../LICENSE)", "`LICENSE` in the repository"],
    ["[name]: ../../LICENSE", "\\[name]: `LICENSE` in the repository"],
    ["<!--@include: ../../README.md#front-->", "See [B](b.md)."],
    ["<!-- @include: b.md -->", "# B"],
  ])("turn %j into %j", (written, shipped) => {
    expect(guidesWith(written)["start/a.md"]).toBe(shipped);
  });

  it.each([
    "[B](b.md#b), [here](#a), [etcd](https://etcd.io/docs#a) and ![A](../images/new.svg)",
    "`calls[0](value)`",
    `${FENCE}html\n<script src="chat.js">calls[0](value)</script>\n${FENCE}`,
  ])("leave %j as it is", (written) => {
    expect(guidesWith(written)["start/a.md"]).toBe(written);
  });

  it("fail the build if a page includes a region that does not exist", () => {
    expect(() => guidesWith("<!--@include: b.md#gone-->")).toThrow('"gone", but docs/start/b.md does not have it');
  });
});

describe("llms.txt", () => {
  it("has a title, a summary, and only lists of links under its headings", () => {
    using fixture = new Fixture(FILES);
    writeLlmsText(fixture.root, join(fixture.root, "site"));
    const [head, ...sections] = readFileSync(join(fixture.root, "site/llms.txt"), "utf8").split("\n## ");
    expect(head).toMatch(/^# Rollcall\n\n> Clustering\.\n\n/);
    expect(sections).toEqual([
      "Start\n\n- [B](start/b.md): about two lines\n",
      expect.stringMatching(/^Packages\n\n- \[Rollcall\]\(introduction\.md\)/),
      "Adapters\n\n- [@rollcall/etcd](adapters/etcd.md): For etcd.\n",
    ]);
  });

  it("of this repository links only to pages that it adds to the site", () => {
    using site = new Fixture({});
    writeLlmsText(REPOSITORY, site.root);
    expect(linksIn(readFileSync(join(site.root, "llms.txt"), "utf8")).length).toBeGreaterThan(
      filesOf(REPOSITORY, "docs/*/*.md").length,
    );
    expect(checkLinks(site.root, ["llms.txt", ...filesOf(site.root, "**/*.md")])).toEqual([]);
    expect(existsSync(join(site.root, "start/tutorial.md"))).toBe(true);
  });
});

it("npm run format adds the pointer to the guides to a README once", () => {
  const readme = "adapters/etcd/README.md";
  using fixture = new Fixture({
    ...FILES,
    "tsconfig.packages.json": "{}",
    "adapters/etcd/tsconfig.json": "{}",
    [readme]: "# etcd\n",
  });
  const text = outdatedFiles(fixture.root).get(readme) ?? "";
  expect(text).toBe(`# etcd\n\n${POINTER}\n`);
  fixture.write(readme, text);
  expect(outdatedFiles(fixture.root).has(readme)).toBe(false);
});
