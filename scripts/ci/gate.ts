/** The checks that each change has to pass. */
import { LOCAL_CHECKS, ONLINE_CHECKS } from "../lib/checks.ts";
import { testStep } from "../lib/chosen-tests.ts";
import { allPassed, INSTALL_LIBRARIES, installStep, runSteps, type Step, type StepResult } from "../lib/steps.ts";
import { SERVERS_STEP } from "../lib/unsteady.ts";
import { OTHER_PROJECTS } from "../lib/workspace.ts";
import { benchmark, npmRun, simulation, slowTests } from "./commands.ts";

export const GATE_PARTS = ["checks", "simulations", "tests", "servers", "packages"] as const;

const FETCH: Step = {
  name: "fetch servers",
  command: ["node", "integration/harness/servers/fetch.ts"],
  givesWay: true,
};
const ALL_SEEDS = { ROLLCALL_SEEDS: "all" };
const UNIT_TESTS: readonly Step[] = [
  { name: "npm test", command: npmRun("test"), env: ALL_SEEDS },
  testStep("long", [], ALL_SEEDS),
];
/** `npm run check`, and the installations, which refuse an outdated lock file. */
const FIRST_CHECKS = [...OTHER_PROJECTS.map(installStep), ...LOCAL_CHECKS];
const FURTHER_CHECKS: readonly Step[] = [
  ...ONLINE_CHECKS,
  { name: "bills of materials", command: ["node", "scripts/sbom.ts"] },
  { name: "documentation", command: npmRun("docs:build") },
];
/** The night continues each series of seeds. */
const SIMULATIONS = [
  "--seeds 30 --twice 30",
  "--sides --seeds 20 --nodes 2-14",
  "--outages --seeds 20 --nodes 1-14",
  "--planned --seeds 20",
  "--misbehaving --seeds 4",
  "--stored --seeds 12 --twice 12",
  "--transfers --seeds 2",
  "--applications --seeds 6 --twice 6",
].map((options) => simulation(`${options} --workers 1`));

/**
 * Ends early if one of the first checks fails, because the rest takes ten times as long.
 *
 * @param only the one part to run
 */
export async function runGate(only: string | undefined): Promise<StepResult[]> {
  const run = (part: (typeof GATE_PARTS)[number], steps: readonly Step[], isBackground = false) =>
    runSteps(only === undefined || only === part ? steps : [], isBackground && only === undefined);

  const checked = await run("checks", FIRST_CHECKS);
  if (!allPassed(checked)) return checked;

  const fetching = run("servers", [FETCH]);
  // If this part runs alone, as in its job of the workflow, it shows that `npm test` needs none of the other projects.
  const tested = await run("tests", [...UNIT_TESTS, INSTALL_LIBRARIES, testStep("processes")]);
  // No result of the checks and the simulations depends on time, so they run while the other steps wait.
  const computing = Promise.all([
    run("checks", FURTHER_CHECKS, true),
    run("simulations", SIMULATIONS, true),
    fetching.then(() => run("simulations", [{ ...testStep("simulations"), givesWay: true }])),
  ]);
  return [
    ...checked,
    ...tested,
    ...(await fetching),
    ...(await run("servers", [slowTests(SERVERS_STEP, "--servers", "--alone")])),
    ...(await run("packages", [slowTests("tests: packaging", "--packaging")])),
    ...(await computing).flat(),
    // Alone. Fails when calls or actors cost several times their limits.
    ...(await run("packages", [benchmark("calls --quick --check")])),
  ];
}
