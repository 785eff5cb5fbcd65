import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Manifest, readJson } from "../lib/workspace.ts";
import { INDEX, writeGuides } from "./guides.ts";

/** An item of a list that begins with a link, with its further lines. */
const ITEM = /^- \[.*(?:\n +\S.*)*/gm;

/**
 * Adds `llms.txt` to the built site, in the format of https://llmstxt.org, and the Markdown pages that it lists. Its
 * links are relative, so they work under any address of the site.
 */
export function writeLlmsText(root: string, site: string): void {
  writeGuides(root, site);
  const { description } = readJson<Manifest>(join(root, "package.json"));
  const [, ...groups] = readFileSync(join(site, INDEX), "utf8").split(/^## /m);
  // The format allows only a list of links under a heading.
  const sections = groups.map((group) => {
    const [heading] = group.split("\n");
    const items = (group.match(ITEM) ?? []).map((item) => item.replaceAll(/\n +/g, " "));
    return `## ${heading}\n\n${items.join("\n")}`;
  });
  const installed = "`@rollcall/cluster` contains these pages in its folder `docs`, for the installed version.";
  writeFileSync(join(site, "llms.txt"), `${["# Rollcall", `> ${description}`, installed, ...sections].join("\n\n")}\n`);
}
