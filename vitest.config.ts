import { availableParallelism } from "node:os";
import { transform } from "esbuild";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { constantImports } from "./scripts/lib/constant-imports.ts";
import { results } from "./scripts/lib/results-reporter.ts";
import { WITHOUT_VARIABLE } from "./scripts/lib/server-report.ts";
import {
  GROUP_NAMES,
  GROUP_VARIABLE,
  GROUPS,
  type Group,
  groupOf,
  isIn,
  isOfTier,
  MUTANT_TESTS,
  SCAFFOLDED_TESTS,
} from "./scripts/lib/test-groups.ts";
import { TestOrder } from "./scripts/lib/test-order.ts";
import { entryPoints, filesOf, REPOSITORY, workspacePackages } from "./scripts/lib/workspace.ts";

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

/** Starting a process for each file would take half of the time. */
const SHARED_PROCESS = { execArgv: FOR_SIMULATIONS, isolate: false, unstubEnvs: true };

/** The scripts run one group at a time. Without a group, vitest runs any file that its arguments name. */
const groupName = GROUP_NAMES.find((name) => name === process.env[GROUP_VARIABLE]);
const group: Group | undefined = groupName && GROUPS[groupName];
const workers = group?.workers ?? availableParallelism();
/** Ends a test that hangs. CI gives the simulations a low priority, so they can stand still for minutes. */
const timeoutMs = groupName === "simulations" ? 900_000 : 120_000;

/** A project says how its tests are loaded, and not when they run. A file belongs to the first project that matches it. */
const PROJECTS = [
  {
    test: {
      name: "packaging",
      include: ["integration/packaging/**/*.test.ts"],
      globalSetup: [BUILD_FIRST, `${REPOSITORY}/integration/packaging/global-setup.ts`],
      maxConcurrency: 2,
      testTimeout: 300_000,
      hookTimeout: 300_000,
    },
  },
  {
    // A file gets its own process if it mocks a module, or looks at what the process keeps open, as conformance does.
    ...ON_SOURCES,
    test: {
      name: "isolated",
      include: [
        "**/*.mocked.test.ts",
        "adapters/*/test/**/conformance.*",
        "packages/{conformance,create-discovery/template}/test/**/*.test.ts",
        MUTANT_TESTS,
      ],
      execArgv: groupName === "simulations" ? FOR_SIMULATIONS : [],
    },
  },
  {
    // What users send must not fill the heap of a small container.
    ...ON_BUILD,
    test: {
      name: "small-heap",
      include: ["integration/tools/input/input.nightly.test.ts"],
      globalSetup: BUILD_FIRST,
      execArgv: ["--max-old-space-size=256"],
    },
  },
  {
    ...ON_BUILD,
    test: { name: "integration", include: ["integration/**/*.test.ts"], globalSetup: BUILD_FIRST },
  },
  {
    ...ON_SOURCES,
    test: {
      name: "actors",
      include: [
        "packages/{actors,management,opentelemetry,schedule,socket.io,topics}/test/**/*.test.ts",
        "packages/cli/test/store/**/*.test.ts",
      ],
      ...SHARED_PROCESS,
      setupFiles: [`${REPOSITORY}/packages/actors/test/support/with-actors.ts`],
      sequence: { groupOrder: 1 },
      // These tests rarely wait, and each further process has to optimise the same code again.
      maxWorkers: Math.min(workers, availableParallelism()),
    },
  },
  {
    ...ON_SOURCES,
    test: {
      name: "units",
      include: ["**/*.test.ts"],
      ...SHARED_PROCESS,
      setupFiles: [`${REPOSITORY}/scripts/lib/without-actors.ts`],
    },
  },
] satisfies TestProjectInlineConfiguration[];

const LEFT_OUT = ["**/{node_modules,dist,.cache}/**", SCAFFOLDED_TESTS];
const filesOfGroup =
  groupName && filesOf(REPOSITORY, "**/*.test.ts").filter((file) => groupOf(file) === groupName && isOfTier(file));

export default defineConfig({
  plugins: [
    {
      // Standard decorators, which Vite leaves as they are, and Node.js does not know yet.
      name: "decorators",
      enforce: "pre",
      transform: (code, id) =>
        id.endsWith(".decorated.ts") ? transform(code, { loader: "ts", target: "node26", sourcemap: true }) : undefined,
    },
  ],
  test: {
    sequence: { sequencer: TestOrder },
    maxWorkers: workers,
    maxConcurrency: group?.usesServers ? 8 : 5,
    // Some tests start vitest themselves, which must not inherit the group.
    env: { [GROUP_VARIABLE]: "", [WITHOUT_VARIABLE]: group === undefined || group.usesServers ? "" : "1" },
    testTimeout: timeoutMs,
    hookTimeout: timeoutMs,
    expect: { poll: { timeout: 60_000 } },
    // The second says at the end which real servers the tests ran against.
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
    projects: PROJECTS.map(({ test, ...project }, index) => ({
      extends: true,
      ...project,
      test: {
        ...test,
        include: filesOfGroup?.filter((file) => isIn(test.include, file)) ?? test.include,
        exclude: [...LEFT_OUT, ...PROJECTS.slice(0, index).flatMap((earlier) => earlier.test.include)],
      },
    })),
  },
});
