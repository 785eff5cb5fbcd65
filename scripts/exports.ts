/**
 * `npm run exports`: writes the names of each public entry into `exports.txt` of its package. With `--check` it writes
 * nothing, and fails if a list differs from the code, so that a new export is a decision. It also fails if a built
 * declaration has a member that is tagged as internal.
 */
import { existsSync, globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { differences, publicNames } from "./lib/public-names.ts";
import { REPOSITORY, workspacePackages } from "./lib/workspace.ts";

const read = (file: string) => (existsSync(join(REPOSITORY, file)) ? readFileSync(join(REPOSITORY, file), "utf8") : "");
const lists = publicNames(workspacePackages(), join(REPOSITORY, ".cache/exports"));
const changes = [...lists].flatMap(([file, text]) => differences(read(file), text));

if (process.argv.includes("--check")) {
  const advice = 'If the manual shows each new name, and CHANGELOG.md each one that is gone, run "npm run exports".';
  const tagged = globSync("{packages,adapters}/*/dist/**/*.d.ts", { cwd: REPOSITORY })
    .filter((file) => read(file).includes("@internal"))
    .map((file) => `${file} declares something that is tagged as internal.`);
  const problems = [...changes, ...(changes.length > 0 ? [advice] : []), ...tagged];
  console.log(problems.join("\n") || "The packages export what their lists say.");
  process.exitCode = problems.length > 0 ? 1 : 0;
} else {
  for (const [file, text] of lists) writeFileSync(join(REPOSITORY, file), text);
  console.log(changes.join("\n") || "The lists are up to date.");
}
