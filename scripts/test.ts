/**
 * `npm test`: builds, lints, checks dependencies and runs every test that needs only Node.js. Arguments go to vitest:
 * `npm test -- adapters/mdns` lints and tests one folder. Exit codes: 0 if all passed, 2 if only tests failed, 1 if
 * another step failed.
 */
import { chosenTests, stepsBefore } from "./lib/chosen-tests.ts";
import { allPassed, runSteps, summary } from "./lib/steps.ts";
import { ONLY_TESTS_FAILED } from "./lib/unsteady.ts";

const HELP = `npm test -- [part of a path …] [options of vitest]

Builds, lints, checks dependencies and runs the tests that need only Node.js. npm run test:servers runs the others.
With a path, it lints only that path, and builds only if the tests need built packages. Only the build checks types.
Prints progress, failures and a summary. --reporter=default prints each file and the output of all tests.
Exit codes: 0 if all passed, 2 if only tests failed, 1 if another step failed.`;

const args = process.argv.slice(2);
if (args.includes("--help")) {
  console.log(HELP);
  process.exit();
}
const chosen = await chosenTests(args);
const { quick, servers } = chosen;
const others = `npm run test:servers${args.length > 0 ? ` -- ${args.join(" ")}` : ""}`;
if (quick.length === 0) {
  console.error(`npm test has no tests in ${args.join(" ")}${servers.length > 0 ? `, but ${others} has some` : ""}.`);
  process.exit(1);
}
const results = await runSteps([
  ...stepsBefore(chosen),
  { name: "tests", command: ["vitest", "run", "--project=!servers*", ...args] },
]);
console.log(summary(results));
if (servers.length > 0) {
  console.log(`Not run: ${servers.length} test files that need real servers (Avahi, BIND, Consul, CoreDNS, dnsmasq,
etcd, Knot, Kubernetes, NATS), network namespaces or minutes. This command fetches the servers and runs them (--help
lists the requirements):

  ${others}
`);
}
const rest = results.filter(({ name }) => name !== "tests");
process.exitCode = allPassed(results) ? 0 : allPassed(rest) ? ONLY_TESTS_FAILED : 1;
