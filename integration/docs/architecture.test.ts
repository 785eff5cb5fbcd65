import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const page = readFileSync(join(REPOSITORY, "docs/internals/architecture.md"), "utf8");

it.each([...new Set([...page.matchAll(/`([\w./-]+\.ts)`/g)].map(([, path = ""]) => path))])(
  "the architecture page names an existing file: %s",
  (path) => {
    const places = [path, path.replace(/^(\w+)\//, "packages/$1/src/")].map((place) => join(REPOSITORY, place));
    expect(places.some(existsSync)).toBe(true);
  },
);
