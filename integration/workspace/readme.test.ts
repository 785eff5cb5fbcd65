import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { adapterNames, REPOSITORY } from "../../scripts/lib/workspace.ts";

it("the README links to the README of every adapter", () => {
  const text = readFileSync(join(REPOSITORY, "README.md"), "utf8");
  expect(adapterNames().filter((name) => !text.includes(`]: adapters/${name}/README.md`))).toEqual([]);
});
