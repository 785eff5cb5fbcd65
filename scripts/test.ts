/**
 * `npm test`: builds, and runs the tests of each package and adapter, and one real cluster of processes. Arguments go to
 * vitest: `npm test -- adapters/mdns` tests one folder.
 */
import { chosenTests, otherScripts } from "./lib/chosen-tests.ts";
import { allPassed, BUILD, runSteps, summary } from "./lib/steps.ts";
import { needBuild } from "./lib/test-groups.ts";

const HELP = `npm test -- [part of a path …] [options of vitest]

Builds, and runs the tests of each package and adapter, and one real cluster of processes. They need only Node.js.
With a path, it builds only if the tests need built packages. npm run check has the linter and the other static checks.
Prints progress, failures, and the scripts that run further tests. --reporter=default prints each file and all output.`;

const args = process.argv.slice(2);
if (args.includes("--help")) {
  console.log(HELP);
  process.exit();
}
const chosen = await chosenTests(args);
const files = chosen.files.test;
if (files === undefined) {
  console.error(`npm test has no tests in ${args.join(" ")}.\n${otherScripts("test", chosen)}`);
  process.exit(1);
}
const results = await runSteps([
  ...(needBuild(files) ? [BUILD] : []),
  { name: "tests", command: ["vitest", "run", "--project=quick*", ...args] },
]);
console.log(`${summary(results)}\n${otherScripts("test", chosen)}`);
process.exitCode = allPassed(results) ? 0 : 1;
