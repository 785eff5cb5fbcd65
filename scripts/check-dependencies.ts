/**
 * Reports imports, declarations and references that break the rules of `lib/dependency-rules.ts`, and import cycles
 * of files and of folders.
 */
import { checkDependencies, unusedRules } from "./lib/dependency-check.ts";
import { outdatedFiles } from "./lib/derived-files.ts";
import { folderCircles, importCircles } from "./lib/import-circles.ts";
import { entryPoints, filesOf, REPOSITORY, type WorkspacePackage, workspacePackages } from "./lib/workspace.ts";

const files = filesOf(REPOSITORY, "{{packages,adapters}/*/{src,test},integration,scripts}/**/*.ts");
const problems = [
  ...checkDependencies(REPOSITORY),
  ...[...outdatedFiles(REPOSITORY).keys()].map((file) => `${file} differs from the manifests. Run npm run format.`),
  ...unusedRules(workspacePackages()),
  ...importCircles(REPOSITORY, files).map((circle) => `These files import each other: ${circle.join(", ")}.`),
  ...workspacePackages().flatMap(folderProblems),
];
for (const problem of problems) console.error(problem);
if (problems.length > 0) {
  console.error(`\n${problems.length} problem(s). The rules are in scripts/lib/dependency-rules.ts.`);
  process.exitCode = 1;
} else {
  console.log(
    `${workspacePackages().length} packages keep to the dependency rules, and no files or folders import each other.`,
  );
}

function folderProblems(pkg: WorkspacePackage): string[] {
  const sources = files.filter((file) => file.startsWith(`${pkg.folder}/src/`));
  const commands = Object.values(pkg.manifest.bin ?? {}).map((file) =>
    file.replace(/^(?:\.\/)?dist\/(.+)\.js$/, "src/$1.ts"),
  );
  const entries = [...entryPoints(pkg).map(([, source]) => source), ...commands].map((file) => `${pkg.folder}/${file}`);
  return folderCircles(REPOSITORY, sources, entries).map(({ folders, imports }) => {
    const examples = imports.map(([from, to]) => `\n  ${from} imports ${to}`);
    return `These folders import each other: ${folders.join(", ")}. For example:${examples.join("")}`;
  });
}
