import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CLUSTER_TOKENS, ClusterControl } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const readme = readFileSync(join(REPOSITORY, "packages/cluster/README.md"), "utf8");

/** The first two columns of the table below a heading. */
function table(heading: string): [first: string, second: string][] {
  const section = readme.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? "";
  return [...section.matchAll(/^\| `([^`]+)` \| ([^|]*) \|/gm)].map(([, first = "", second = ""]) => [first, second]);
}

describe("the README of @rollcall/cluster", () => {
  it("lists every member of system.cluster", () => {
    const members = Object.getOwnPropertyNames(ClusterControl.prototype).filter((name) => name !== "constructor");
    const documented = new Set(table("The cluster").map(([name]) => /^\w+/.exec(name)?.[0]));
    expect([...documented].sort()).toEqual(members.sort());
  });

  it("lists every token", () => {
    const tokens = Object.keys(CLUSTER_TOKENS).map((name) => `CLUSTER_TOKENS.${name}`);
    expect(table("Replacing parts").map(([name]) => name)).toEqual(expect.arrayContaining(tokens));
  });
});
