import { availableParallelism } from "node:os";
import { transform } from "esbuild";
import { defineConfig, type TestProjectConfiguration } from "vitest/config";
import { constantImports } from "./scripts/lib/constant-imports.ts";
import { results } from "./scripts/lib/results-reporter.ts";
import { WITHOUT_VARIABLE } from "./scripts/lib/server-report.ts";
import {
  CLUSTER_TEST,
  DOCS_TESTS,
  LEFT_TO_NIGHTLY,
  LONE_TESTS,
  PACKED_TESTS,
  RELEASED_TESTS,
  SCAFFOLDED_TESTS,
  SIMULATION_TESTS,
  SLOW_TESTS,
  SUITE_TESTS,
  TOOLING_TESTS,
} from "./scripts/lib/test-groups.ts";
import { TestOrder } from "./scripts/lib/test-order.ts";
import { entryPoints, REPOSITORY, workspacePackages } from "./scripts/lib/workspace.ts";

/**
 * Tests that leave nothing behind, and share a process and its modules. A file gets a process of its own if it mocks
 * a module, or looks at what the process keeps open, as conformance does.
 */
const UNITS = [
  "packages/!(conformance)/test/**/!(*.mocked).test.ts",
  "adapters/*/test/**/!(conformance|*.mocked).test.ts",
];
/** The units that run with the actors loaded. */
const ACTOR_UNITS = [
  "packages/{actors,management,opentelemetry,schedule,socket.io,topics}/test/**/!(*.mocked).test.ts",
  "packages/cli/test/store/**/!(*.mocked).test.ts",
];
const NOT_HERE = ["**/{node_modules,dist,.cache}/**", SCAFFOLDED_TESTS, PACKED_TESTS];
const LEFT_OUT = [...NOT_HERE, ...LEFT_TO_NIGHTLY];
/** More than there are processors, as many tests wait for time to pass, or for processes that they have started. */
const WORKERS = availableParallelism() + 3;
/** The conformance suites in `npm test` wait for up to a minute each. With fewer workers, the processors would be idle. */
const QUICK_WORKERS = WORKERS + 3;
/** Each of these tests starts several processes, and another project runs at the same time. */
const SYSTEM_WORKERS = Math.min(Math.ceil(availableParallelism() / 2), 4);

// Tests start hundreds of processes, which would each strip the types of the same files and compile them.
process.env.NODE_COMPILE_CACHE ??= `${REPOSITORY}/node_modules/.cache/compiled`;
// No test may ask the metadata service of the machine that it runs on.
process.env.AWS_EC2_METADATA_DISABLED = "true";

/** For the tests in `packages/` and `adapters/`, which need no build. */
const ON_SOURCES = {
  plugins: [constantImports],
  resolve: {
    alias: workspacePackages().flatMap((pkg) =>
      entryPoints(pkg).map(([specifier, source]) => ({
        find: new RegExp(`^${specifier}$`),
        replacement: `${REPOSITORY}/${pkg.folder}/${source}`,
      })),
    ),
  },
};
/** The other tests load the built packages, as users do. A coverage report needs the sources. */
const ON_BUILD = process.argv.includes("--coverage") ? ON_SOURCES : {};
const BUILD_FIRST = `${REPOSITORY}/scripts/lib/build-first.ts`;
/** Simulated clusters end with their test. With a large young generation, most of their objects are never copied. */
const FOR_SIMULATIONS = ["--min-semi-space-size=64", "--initial-old-space-size=512", "--single-threaded-gc"];

/** A project of tests in `integration/` that need only Node.js. */
const withProcesses = (name: string, include: string, exclude: readonly string[] = []): TestProjectConfiguration => ({
  extends: true,
  ...ON_BUILD,
  test: {
    name,
    globalSetup: BUILD_FIRST,
    include: [include],
    exclude: [...NOT_HERE, ...SLOW_TESTS, ...exclude],
    env: { [WITHOUT_VARIABLE]: "1" },
    maxWorkers: name.startsWith("quick") ? QUICK_WORKERS : WORKERS,
  },
});

export default defineConfig({
  plugins: [
    {
      // Standard decorators, which Vite leaves as they are, and Node.js does not know yet.
      name: "decorators",
      enforce: "pre",
      transform: (code, id) =>
        id.endsWith(".decorated.ts") ? transform(code, { loader: "ts", target: "node22", sourcemap: true }) : undefined,
    },
  ],
  test: {
    sequence: { sequencer: TestOrder },
    // Against what never comes: on a crowded machine everything takes ten times as long as it does otherwise.
    testTimeout: 120_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 60_000 } },
    // The second says at the end which real servers the tests ran against, and fails the run if a required one was not.
    reporters: [
      `${REPOSITORY}/scripts/lib/progress-reporter.ts`,
      `${REPOSITORY}/integration/harness/servers/reporter.ts`,
      ...results("tests"),
    ],
    setupFiles: [`${REPOSITORY}/scripts/lib/test-output.ts`],
    server: { deps: { external: [/\/(packages|adapters)\/[^/]+\/dist\//] } },
    // Processes that tests start are not measured.
    coverage: {
      include: ["{packages,adapters}/*/src/**/*.ts"],
      reporter: ["text-summary", "html", "json"],
      reportOnFailure: true,
    },
    // The first word of a name says which script runs the project: "quick" is `npm test`, "docs" is `test:docs`.
    projects: [
      withProcesses("quick-cluster", CLUSTER_TEST),
      {
        extends: true,
        ...ON_SOURCES,
        test: {
          name: "quick-isolated",
          include: ["**/*.test.ts"],
          exclude: [...NOT_HERE, ...SLOW_TESTS, ...UNITS, "integration/**"],
          env: { [WITHOUT_VARIABLE]: "1" },
          maxWorkers: QUICK_WORKERS,
        },
      },
      {
        extends: true,
        ...ON_SOURCES,
        test: {
          name: "quick-units",
          execArgv: FOR_SIMULATIONS,
          include: UNITS,
          exclude: [...SLOW_TESTS, ...ACTOR_UNITS],
          env: { [WITHOUT_VARIABLE]: "1" },
          maxWorkers: QUICK_WORKERS,
          // Starting a process for each file would take half of the time.
          isolate: false,
          unstubEnvs: true,
          setupFiles: [`${REPOSITORY}/scripts/lib/without-actors.ts`],
        },
      },
      {
        extends: true,
        ...ON_SOURCES,
        test: {
          name: "quick-units-actors",
          execArgv: FOR_SIMULATIONS,
          include: ACTOR_UNITS,
          exclude: SLOW_TESTS,
          env: { [WITHOUT_VARIABLE]: "1" },
          sequence: { groupOrder: 1 },
          // These tests rarely wait, and each further process has to optimise the same code again.
          maxWorkers: availableParallelism(),
          isolate: false,
          unstubEnvs: true,
          setupFiles: [`${REPOSITORY}/packages/actors/test/support/with-actors.ts`],
        },
      },
      withProcesses("integration", "integration/**/*.test.ts", [CLUSTER_TEST, DOCS_TESTS, TOOLING_TESTS]),
      withProcesses("docs", DOCS_TESTS),
      withProcesses("tooling", TOOLING_TESTS),
      {
        extends: true,
        ...ON_BUILD,
        test: {
          name: "servers-adapters",
          globalSetup: BUILD_FIRST,
          include: [SUITE_TESTS],
          exclude: [...LEFT_OUT, ...LONE_TESTS],
          sequence: { groupOrder: 2 },
          // Most of the time they wait for servers that are away.
          maxWorkers: 3,
          maxConcurrency: 8,
        },
      },
      {
        extends: true,
        ...ON_BUILD,
        test: {
          name: "servers-system",
          globalSetup: BUILD_FIRST,
          include: SLOW_TESTS,
          exclude: [...LEFT_OUT, ...LONE_TESTS, ...SIMULATION_TESTS, ...RELEASED_TESTS, SUITE_TESTS],
          sequence: { groupOrder: 3 },
          maxWorkers: SYSTEM_WORKERS,
          maxConcurrency: 8,
        },
      },
      {
        extends: true,
        ...ON_BUILD,
        test: {
          name: "servers-released",
          globalSetup: BUILD_FIRST,
          include: RELEASED_TESTS,
          exclude: [...LEFT_OUT, ...LONE_TESTS],
          sequence: { groupOrder: 3 },
          maxWorkers: SYSTEM_WORKERS,
          maxConcurrency: 8,
        },
      },
      {
        extends: true,
        ...ON_SOURCES,
        test: {
          name: "simulations",
          globalSetup: BUILD_FIRST,
          execArgv: FOR_SIMULATIONS,
          include: SIMULATION_TESTS,
          exclude: LEFT_OUT,
          env: { [WITHOUT_VARIABLE]: "1" },
          sequence: { groupOrder: 4 },
          maxWorkers: availableParallelism(),
          // CI gives these tests a low priority, so they can stand still for minutes.
          testTimeout: 900_000,
          hookTimeout: 900_000,
        },
      },
      {
        extends: true,
        ...ON_BUILD,
        test: {
          name: "servers-alone",
          globalSetup: BUILD_FIRST,
          include: LONE_TESTS,
          exclude: LEFT_OUT,
          sequence: { groupOrder: 5 },
          maxWorkers: 1,
        },
      },
    ],
  },
});
