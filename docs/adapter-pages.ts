/**
 * Writes a page for every adapter and for the command line, which includes the README of that package, and one for the
 * changelog. The pages are not checked in: `npm run docs:build` and `npm run docs:dev` write them first.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { adapterNames } from "../scripts/lib/workspace.ts";

for (const [parent, names] of Object.entries({ adapters: adapterNames(), packages: ["cli"] })) {
  const folder = new URL(`${parent}/`, import.meta.url);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder);
  for (const name of names) {
    writeFileSync(new URL(`${name}.md`, folder), `<!--@include: ../../${parent}/${name}/README.md-->\n`);
  }
}
writeFileSync(new URL("CHANGELOG.md", import.meta.url), "<!--@include: ../CHANGELOG.md-->\n");
