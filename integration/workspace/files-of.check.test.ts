import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";
import { Fixture } from "./fixture.ts";

// Builds run beside the tests. If a test saw their output, its result would depend on which of them came first.
it("scripts and tests see no file that Git ignores", () => {
  const rules = readFileSync(join(REPOSITORY, ".gitignore"), "utf8").trim().split("\n");
  const ignored = rules.map((rule) => rule.replace("*", "a").replace(/\/$/, "/a.md"));
  const tracked = ["CHANGELOG.md", "docs/start/a.md", "packages/core/README.md"];
  using fixture = new Fixture(Object.fromEntries([...ignored, ...tracked].map((file) => [file, ""])));
  expect(filesOf(fixture.root, "**/*.*")).toEqual(tracked);
  expect(filesOf(fixture.root, "docs/*.md")).toEqual([]);
  expect(filesOf(fixture.root, "docs/*/*.md")).toEqual(["docs/start/a.md"]);
});
