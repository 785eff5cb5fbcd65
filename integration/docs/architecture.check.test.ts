import { existsSync, globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

// The other pages of the folder name files relative to a package or a folder.
const pages = globSync("docs/internals/{architecture,membership,sharding,storage,adapters,build}.md", {
  cwd: REPOSITORY,
})
  .map((page) => readFileSync(join(REPOSITORY, page), "utf8"))
  .join("\n");

it.each([...new Set([...pages.matchAll(/`([\w./-]+\.ts)`/g)].map(([, path = ""]) => path))])(
  "the pages on the architecture name an existing file: %s",
  (path) => {
    const places = [path, path.replace(/^(\w+)\//, "packages/$1/src/")].map((place) => join(REPOSITORY, place));
    expect(places.some(existsSync)).toBe(true);
  },
);
