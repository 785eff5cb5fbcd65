import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { describe, expect, it } from "vitest";
import { guideFiles } from "../../scripts/guides/guides.ts";
import { checkLinks, linksIn } from "../../scripts/lib/link-check.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { filesIn, PACKED, type PackedPackage, unpacked } from "./packed-packages.ts";

const cluster = PACKED.find(({ shortName }) => shortName === "cluster") as PackedPackage;
const folder = unpacked(cluster);
const files = filesIn(cluster).filter((file) => file.startsWith("docs/"));
const pages = files.filter((file) => file.endsWith(".md"));
const read = (file: string) => readFileSync(join(folder, file), "utf8");

describe("the guides in @rollcall/cluster", () => {
  it("are the files of the documentation and the READMEs, and no others", () => {
    expect(files).toEqual(expect.arrayContaining(["docs/start/tutorial.md", "docs/adapters/postgres.md"]));
    expect(files.toSorted()).toEqual([...guideFiles(REPOSITORY).values()].map((file) => `docs/${file}`).sort());
  });

  it("have only links, anchors and pictures that resolve within the package", () => {
    expect(checkLinks(folder, pages)).toEqual([]);
    const pictures = pages.flatMap((page) =>
      [...read(page).matchAll(/<(?:img src|source .*srcset)="([^":]+)"/g)].map(([, path = ""]) =>
        posix.join(posix.dirname(page), path),
      ),
    );
    expect(pictures.filter((picture) => !files.includes(picture))).toEqual([]);
  });

  it("can all be reached from the index", () => {
    const reached = new Set(["docs/README.md"]);
    for (const page of reached) {
      for (const { target } of linksIn(read(page))) {
        const file = posix.join(posix.dirname(page), target.replace(/#.*/, ""));
        if (pages.includes(file)) reached.add(file);
      }
    }
    expect(pages.filter((page) => !reached.has(page))).toEqual([]);
  });

  it("contain no instruction that only VitePress understands", () => {
    expect(pages.filter((page) => /^(<<< |<!--\s*@include)/m.test(read(page)))).toEqual([]);
  });

  it.each(PACKED)("are at the path that the README of $manifest.name names", (pkg) => {
    const readme = readFileSync(join(unpacked(pkg), "README.md"), "utf8");
    const [, path = "no path"] = /`node_modules\/@rollcall\/cluster\/(.+?)`/.exec(readme) ?? [];
    expect(existsSync(join(folder, path)), path).toBe(true);
  });
});
