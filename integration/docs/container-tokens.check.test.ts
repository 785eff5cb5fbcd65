import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_TOKENS, JOIN_TOKENS } from "@rollcall/cluster";
import { expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const page = readFileSync(join(REPOSITORY, "docs/discovery/join-scheduler.md"), "utf8");
const firstCells = page.match(/^\| `.+?` \|/gm)?.join("") ?? "";

it.each(Object.entries({ CLUSTER_TOKENS, JOIN_TOKENS }))(
  "the page on dependency injection lists each token of %s",
  (group, tokens) => {
    const listed = Array.from(firstCells.matchAll(new RegExp(`${group}\\.(\\w+)`, "g")), ([, name]) => name);
    expect(listed.sort()).toEqual(Object.keys(tokens).sort());
  },
);
