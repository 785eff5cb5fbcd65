/** `npm run check`: builds, and checks what the files alone decide. */
import { LOCAL_CHECKS, ONLINE_CHECKS } from "./lib/checks.ts";
import { allPassed, BUILD, INSTALL_LIBRARIES, runSteps, type Step, summary } from "./lib/steps.ts";

const namesOf = (steps: readonly Step[]) => steps.map(({ name }) => name);
const HELP = `npm run check -- [name …]

Without a name, it runs: ${namesOf(LOCAL_CHECKS).join(", ")}.
These need the network, and run only by name and in CI: ${namesOf(ONLINE_CHECKS).join(", ")}.`;

const names = process.argv.slice(2);
const named = [...LOCAL_CHECKS, ...ONLINE_CHECKS].filter(({ name }) => names.includes(name));
const unknown = names.find((name) => !namesOf(named).includes(name));
if (names.includes("--help")) {
  console.log(HELP);
} else if (unknown !== undefined) {
  console.error(`There is no check "${unknown}".\n\n${HELP}`);
  process.exitCode = 2;
} else {
  const results = await runSteps([BUILD, INSTALL_LIBRARIES, ...(names.length === 0 ? LOCAL_CHECKS : named)]);
  console.log(summary(results));
  process.exitCode = allPassed(results) ? 0 : 1;
}
