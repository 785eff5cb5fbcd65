/**
 * The first half of `npm run format`: writes the lists of packages, their dependencies and versions, from the manifests.
 * Also adds the line on the guides to the README of each package.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { outdatedFiles } from "./lib/derived-files.ts";
import { REPOSITORY } from "./lib/workspace.ts";

for (const [file, text] of outdatedFiles(REPOSITORY)) {
  writeFileSync(join(REPOSITORY, file), text);
  console.log(`Wrote ${file}.`);
}
