/** Compiles the TypeScript blocks of every README and of the documentation. Needs the build. */
import { join } from "node:path";
import { checkExamples, markdownFiles, NEST_OPTIONS, usesNest } from "./lib/example-check.ts";
import type { Example } from "./lib/examples.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const files = markdownFiles(REPOSITORY);
const check = (only: (example: Example) => boolean, compilerOptions: Record<string, boolean>) =>
  checkExamples(REPOSITORY, files, join(REPOSITORY, "integration/.cache/examples"), compilerOptions, { only });
const isPlain = (example: Example) => !usesNest(example);
const reports = [
  // Node.js runs the examples as they are.
  check(isPlain, { erasableSyntaxOnly: true }),
  // Most projects have only `strict`, and the compiler then infers other types from optional fields.
  check(isPlain, { exactOptionalPropertyTypes: false, noUncheckedIndexedAccess: false }),
  check(usesNest, NEST_OPTIONS),
];
const problems = [...new Set(reports.flatMap((report) => report.problems))];
for (const problem of problems) console.error(problem);
if (problems.length > 0) {
  console.error(
    "\nIf a block is not a complete program, mark it as a fragment (```ts fragment) or add a context comment.",
  );
  process.exitCode = 1;
} else {
  console.log(`The examples in ${files.length} files compile.`);
}
