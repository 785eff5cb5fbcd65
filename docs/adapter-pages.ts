/**
 * Writes a page into `docs/adapters` for every adapter, which includes the adapter's README. The pages are not checked
 * in: `npm run docs:build` and `npm run docs:dev` write them first.
 */
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { adapterNames } from "../scripts/lib/workspace.ts";

const folder = new URL("adapters/", import.meta.url);
rmSync(folder, { recursive: true, force: true });
mkdirSync(folder);
for (const name of adapterNames()) {
  writeFileSync(new URL(`${name}.md`, folder), `<!--@include: ../../adapters/${name}/README.md-->\n`);
}
