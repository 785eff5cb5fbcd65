/** Compiles the TypeScript blocks of every README and of the documentation. Needs the build. */
import { join } from "node:path";
import { checkExamples, markdownFiles } from "./lib/example-check.ts";
import { REPOSITORY } from "./lib/workspace.ts";

const files = markdownFiles(REPOSITORY);
const forNest = files.filter((file) => file.includes("nestjs"));
const others = files.filter((file) => !forNest.includes(file));
const reports = [
  // Node.js runs the examples as they are.
  checkExamples(REPOSITORY, others, join(REPOSITORY, "integration/.cache/examples"), { erasableSyntaxOnly: true }),
  // Most projects have only `strict`, and the compiler then infers other types from optional fields.
  checkExamples(REPOSITORY, others, join(REPOSITORY, "integration/.cache/examples"), {
    exactOptionalPropertyTypes: false,
    noUncheckedIndexedAccess: false,
  }),
  checkExamples(REPOSITORY, forNest, join(REPOSITORY, "integration/.cache/examples-nestjs"), {
    emitDecoratorMetadata: true,
    experimentalDecorators: true,
    isolatedModules: true,
  }),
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
