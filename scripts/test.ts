/** `npm test`: builds, and runs the quick tests of each package and adapter. Arguments go to vitest. */
import { chosenTests, hintAt, testStep } from "./lib/chosen-tests.ts";
import { allPassed, BUILD, runSteps, summary } from "./lib/steps.ts";
import { needBuild } from "./lib/test-groups.ts";

const HELP = `npm test -- [part of a path …] [options of vitest]

Builds, and runs each x.test.ts in packages/ and adapters/. These tests need only Node.js. With a path, it builds only if
the tests need built packages. npm run test:slow runs all other tests, and npm run check has the static checks and each x.check.test.ts.

  --reporter=default   prints each file and all output, instead of progress and failures
  --coverage           reports in coverage/index.html which code ran. Processes that tests start are not measured`;

const args = process.argv.slice(2);
if (args.includes("--help")) {
  console.log(HELP);
  process.exit();
}
const chosen = await chosenTests(args);
if (chosen.quick.length === 0) {
  console.error(`npm test has no tests in ${args.join(" ")}.\n${hintAt("slow", chosen)}`);
  process.exit(1);
}
const results = await runSteps([...(needBuild(chosen.quick) ? [BUILD] : []), testStep("quick", args)]);
console.log(`${summary(results)}\n${hintAt("slow", chosen)}`);
process.exitCode = allPassed(results) ? 0 : 1;
