import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

// Builds run beside the tests. If a test saw their output, its result would depend on which of them came first.
it.each(["clone", "clone [2]", "dist"])("scripts and tests in the folder %s see no file that Git ignores", (name) => {
  const rules = readFileSync(join(REPOSITORY, ".gitignore"), "utf8").trim().split("\n");
  const ignored = rules.map((rule) => rule.replace("*", "a").replace(/\/$/, "/a.md"));
  const tracked = ["CHANGELOG.md", "docs/start/a.md", "packages/core/README.md"];
  using fixture = new Fixture(Object.fromEntries([...ignored, ...tracked].map((file) => [`${name}/${file}`, ""])));
  const root = join(fixture.root, name);
  expect(filesOf(root, "**/*.*")).toEqual(tracked);
  expect(filesOf(root, "docs/*.md")).toEqual([]);
  expect(filesOf(root, "docs/*/*.md")).toEqual(["docs/start/a.md"]);
});
