/** `npm run test:slow`: builds, fetches the servers that the tests need, and runs all tests that `npm test` leaves out. */
import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { chosenTests, hintAt, testStep } from "./lib/chosen-tests.ts";
import { printReport, REPORT_VARIABLE, requiredServers } from "./lib/server-report.ts";
import { allPassed, BUILD, INSTALL_LIBRARIES, installStep, runSteps, type Step, summary } from "./lib/steps.ts";
import { GROUP_NAMES, GROUPS, type GroupName, groupOf, isOfTier, serversOf } from "./lib/test-groups.ts";
import { ONLY_TESTS_FAILED } from "./lib/unsteady.ts";

const SLOW_GROUPS = GROUP_NAMES.filter((name) => name !== "quick");
const HELP = `npm run test:slow -- [part of a path …] [options] [options of vitest]

Runs the tests in integration/, and each x.long.test.ts, x.slow.test.ts and x.nightly.test.ts. All of them take hours,
so name a path, or choose groups:

${SLOW_GROUPS.map((name) => `  --${name.padEnd(12)} ${GROUPS[name].about}`).join("\n")}

Servers that are not installed are unpacked from Debian packages, without root, or built from Go modules if there is
Go 1.27. The first time takes half an hour; with micromamba, Kubernetes comes from conda-forge and it takes half as long.
The servers are kept in .cache/servers, or in ROLLCALL_SERVER_CACHE. Network namespaces need root, and the packages
iproute2 and nftables. Tests whose server is not available are skipped and listed at the end;
ROLLCALL_REQUIRE=avahi,etcd-new makes that a failure.

Exit codes: 0 if all passed, 2 if only tests failed, 1 if another step failed.`;

const given = process.argv.slice(2);
const named: GroupName[] = SLOW_GROUPS.filter((name) => given.includes(`--${name}`));
const args = given.filter((arg) => !named.some((name) => arg === `--${name}`));
if (args.includes("--help")) console.log(HELP);
else process.exitCode = await main();

async function main(): Promise<number> {
  const chosen = await chosenTests(args);
  const files = chosen.slow.filter((file) => isOfTier(file) && (named.length === 0 || named.includes(groupOf(file))));
  if (files.length === 0) {
    console.error(`npm run test:slow has no tests in ${given.join(" ")}.\n${hintAt("quick", chosen)}`);
    return 1;
  }
  const groups = new Set(files.map(groupOf));
  const needsAllServers = chosen.filters.length === 0 && groups.has("servers");
  const before = await runSteps(preparation(groups, needsAllServers ? "all" : serversOf(files)));
  if (!allPassed(before)) {
    console.log(summary(before));
    return 1;
  }

  const report = join(tmpdir(), `rollcall-servers-${process.pid}.jsonl`);
  rmSync(report, { force: true });
  const quickestFirst = SLOW_GROUPS.filter((name) => groups.has(name)).reverse();
  const tests = await runSteps(quickestFirst.map((name) => testStep(name, args, { [REPORT_VARIABLE]: report })));
  // A part of the tests uses only a part of the servers. A test still fails if its required server is missing.
  const isWhole = args.length === 0 && groups.has("servers");
  const usedAll = printReport(report, isWhole ? requiredServers() : []);
  rmSync(report, { force: true });
  console.log(summary([...before, ...tests]));
  if (!usedAll) return 1;
  return allPassed(tests) ? 0 : ONLY_TESTS_FAILED;
}

function preparation(groups: ReadonlySet<GroupName>, servers: "all" | readonly string[]): Step[] {
  const steps = [BUILD, INSTALL_LIBRARIES];
  if ([...groups].some((name) => "usesServers" in GROUPS[name])) steps.push(installStep("integration/toolchains"));
  const fetch = ["node", "integration/harness/servers/fetch.ts"] as const;
  if (servers === "all") steps.push({ name: "servers", command: fetch });
  else if (servers.length > 0) steps.push({ name: "servers", command: [...fetch, ...servers] });
  return steps;
}
