import { readFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterControl } from "@rollcall/cluster";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

it("the README of @rollcall/cluster names every member of system.cluster", () => {
  const readme = readFileSync(join(REPOSITORY, "packages/cluster/README.md"), "utf8");
  const paragraph = readme.split("\n\n").find((text) => text.startsWith("`system.cluster`")) ?? "";
  const documented = Array.from(paragraph.matchAll(/`(\w+)`/g), ([, name]) => name);
  const members = Object.getOwnPropertyNames(ClusterControl.prototype).filter((name) => name !== "constructor");
  expect(documented.sort()).toEqual(members.sort());
});
