/**
 * `npm run test:servers`: builds, fetches the servers that the tests need, and runs the tests that `npm test` skips.
 * Arguments and exit codes are the same.
 */
import { chosenTests } from "./lib/chosen-tests.ts";
import { allPassed, runSteps, summary } from "./lib/steps.ts";
import { SERVER_TESTS, serversOf } from "./lib/test-groups.ts";
import { ONLY_TESTS_FAILED } from "./lib/unsteady.ts";

const HELP = `npm run test:servers -- [part of a path …] [options of vitest]

Runs the tests that npm test skips:
${Object.entries(SERVER_TESTS)
  .map(([place, servers]) => `  ${place.padEnd(44)}${servers.join(", ") || "no server"}`)
  .join("\n")}

Servers that are not installed are unpacked from Debian packages, without root, or built from Go modules if there is
Go 1.24. The first time takes half an hour; with micromamba, Kubernetes comes from conda-forge and it takes ten minutes.
The servers are kept in .cache/servers, or in ROLLCALL_SERVER_CACHE. Network namespaces need root, and the packages
iproute2 and nftables. Tests whose server is not available are skipped and listed at the end;
ROLLCALL_REQUIRE=avahi,etcd-new makes that a failure.

Exit codes: 0 if all passed, 2 if only tests failed, 1 if another step failed.`;

const args = process.argv.slice(2);
if (args.includes("--help")) console.log(HELP);
else process.exitCode = await main();

async function main(): Promise<number> {
  const chosen = await chosenTests(args);
  if (chosen.servers.length === 0) {
    const advice = chosen.quick.length > 0 ? `, but npm test -- ${args.join(" ")} has some` : "";
    console.error(`npm run test:servers has no tests in ${args.join(" ")}${advice}.`);
    return 1;
  }
  const servers = serversOf(chosen.servers);
  const results = await runSteps([
    { name: "build", command: ["npm", "run", "--silent", "build"], essential: true },
    ...(servers.length > 0
      ? [{ name: "servers", command: ["node", "integration/harness/servers/fetch.ts", ...servers] as const }]
      : []),
    { name: "tests", command: ["vitest", "run", "--project=servers*", ...args] },
  ]);
  console.log(summary(results));
  const others = results.filter(({ name }) => name !== "tests");
  return allPassed(results) ? 0 : allPassed(others) ? ONLY_TESTS_FAILED : 1;
}
