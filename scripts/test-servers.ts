/**
 * `npm run test:servers`: builds, fetches the servers that the tests need, and runs the tests that need servers,
 * network namespaces or minutes. Arguments go to vitest.
 */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chosenTests, otherScripts } from "./lib/chosen-tests.ts";
import { printReport, REPORT_VARIABLE, requiredServers } from "./lib/server-report.ts";
import { allPassed, BUILD, runSteps, summary } from "./lib/steps.ts";
import { isIn, LONE_TESTS, RELEASED_TESTS, SLOW_TESTS, serversOf, suiteOf } from "./lib/test-groups.ts";
import { ONLY_TESTS_FAILED } from "./lib/unsteady.ts";

const HELP = `npm run test:servers -- [part of a path …] [options of vitest]

Runs these tests, except the simulations of npm run test:simulations:
${SLOW_TESTS.map((pattern) => `  ${pattern}`).join("\n")}

--without-suites leaves out the suites of servers in integration/adapters.

Servers that are not installed are unpacked from Debian packages, without root, or built from Go modules if there is
Go 1.24. The first time takes half an hour; with micromamba, Kubernetes comes from conda-forge and it takes ten minutes.
The servers are kept in .cache/servers, or in ROLLCALL_SERVER_CACHE. Network namespaces need root, and the packages
iproute2 and nftables. Tests whose server is not available are skipped and listed at the end;
ROLLCALL_REQUIRE=avahi,etcd-new makes that a failure.

Exit codes: 0 if all passed, 2 if only tests failed, 1 if another step failed.`;

const given = process.argv.slice(2);
const args = given.filter((arg) => arg !== "--without-suites");
if (args.includes("--help")) console.log(HELP);
else process.exitCode = await main();

async function main(): Promise<number> {
  const chosen = await chosenTests(args);
  const files = chosen.files["test:servers"];
  if (files === undefined) {
    console.error(`npm run test:servers has no tests in ${args.join(" ")}.\n${otherScripts("test:servers", chosen)}`);
    return 1;
  }
  // Without names, all servers are fetched.
  const fetchesAll = chosen.filters.length === 0;
  const servers = fetchesAll ? [] : serversOf(files);
  const fetch = { name: "servers", command: ["node", "integration/harness/servers/fetch.ts", ...servers] } as const;
  const before = await runSteps([BUILD, ...(fetchesAll || servers.length > 0 ? [fetch] : [])]);
  if (!allPassed(before)) {
    console.log(summary(before));
    return 1;
  }

  const report = join(tmpdir(), `rollcall-servers-${process.pid}.jsonl`);
  rmSync(report, { force: true });
  const projects = new Set(files.map(projectOf));
  if (given.includes("--without-suites")) projects.delete("servers-adapters");
  const run = async (name: string) => {
    const command = ["vitest", "run", `--project=${name}`, ...args] as const;
    return projects.has(name) ? await runSteps([{ name, command, env: { [REPORT_VARIABLE]: report } }]) : [];
  };
  // Tests of real servers and processes wait most of the time, and need a processor at once when the wait ends. So few
  // of them run at a time.
  const suites = async () => [...(await run("servers-adapters")), ...(await run("servers-released"))];
  const together = await Promise.all([suites(), run("servers-system")]);
  const tests = [...together.flat(), ...(await run("servers-alone"))];
  // A part of the tests uses only a part of the servers. A test still fails if its required server is missing.
  const usedAll = printReport(report, given.length === 0 ? requiredServers() : []);
  rmSync(report, { force: true });
  console.log(summary([...before, ...tests]));
  if (!usedAll) return 1;
  return allPassed(tests) ? 0 : ONLY_TESTS_FAILED;
}

function projectOf(file: string): string {
  if (isIn(LONE_TESTS, file)) return "servers-alone";
  if (isIn(RELEASED_TESTS, file)) return "servers-released";
  return suiteOf(file) === undefined ? "servers-system" : "servers-adapters";
}
