/**
 * When a test runs: `npm test` runs each `x.test.ts` in `packages/` and `adapters/`, and `npm run test:slow` runs all other
 * tests. `npm run check` runs each `x.check.test.ts`. Each group below is one run of vitest, with as many workers as its tests can bear.
 */
import { availableParallelism } from "node:os";
import { matchesGlob } from "node:path";
import { TIER_VARIABLE } from "./server-report.ts";

/** The folders of `integration/adapters` whose tests need servers, and the servers that are fetched before them. */
export const SUITES: Readonly<Record<string, readonly string[]>> = {
  consul: ["consul", "spring", "traefik"],
  dns: ["bind", "knot", "dnsmasq", "coredns"],
  etcd: ["etcd-old", "etcd-new", "etcdctl", "etcd-go-client"],
  http: ["nginx", "nomad"],
  kubernetes: ["etcd-new", "kubernetes", "kubectl"],
  mdns: ["avahi"],
  mongodb: ["mongodb", "postgres", "porcupine"],
  mysql: ["mariadb", "mysql", "postgres", "porcupine"],
  nats: ["nats-old", "nats-new"],
  postgres: ["postgres", "pgbouncer", "pgpool"],
  redis: ["redis", "valkey"],
};

/** Tests that take long and rarely fail. `npm run ci` leaves them to `npm run ci -- --nightly`. */
export const NIGHTLY_TESTS = [
  "**/*.nightly.test.ts",
  // Users get these files, so their names have no suffix.
  "packages/create-discovery/template/**/*.test.ts",
];

/** Tests that are complete only in a project that the scaffolder has made. A test of the packaging runs them there. */
export const SCAFFOLDED_TESTS = "packages/create-discovery/with-backend/**/*.test.ts";

/** Simulations that put bugs into the sources. */
export const MUTANT_TESTS = "integration/tools/simulate/{mutants,record-search}.nightly.test.ts";

export interface Group {
  readonly about: string;
  /** Glob patterns, relative to the root. */
  readonly files: readonly string[];
  /** How many files run at once. */
  readonly workers: number;
  readonly usesServers?: boolean;
}

const CORES = availableParallelism();

/** A file belongs to the first group that matches it. */
export const GROUPS = {
  checks: {
    about: "compares pages, manifests and sources, and needs no server; npm run check runs them too",
    files: ["**/*.check.test.ts"],
    workers: CORES,
  },
  packaging: {
    about: "installs the packed packages, and runs the install lines of the docs",
    files: ["integration/packaging/**"],
    // Installations wait for the network and the disk about as long as they compute.
    workers: 3,
    usesServers: true,
  },
  alone: {
    about: "tests that would fall behind beside others",
    files: ["**/*.alone.*"],
    workers: 1,
    usesServers: true,
  },
  simulations: {
    about: "faults and large clusters in virtual time; needs only Node.js",
    files: ["packages/!(cli|conformance)/test/**/*.{slow,nightly}.test.ts", MUTANT_TESTS],
    workers: CORES,
  },
  servers: {
    about: "real servers, network namespaces and the last release",
    files: [
      `integration/adapters/{${Object.keys(SUITES).join(",")}}/**`,
      "integration/released/**",
      "integration/**/*.slow.test.ts",
      ...NIGHTLY_TESTS,
    ],
    // These tests wait most of the time, but need a processor at once when the wait ends.
    workers: CORES + 3,
    usesServers: true,
  },
  processes: {
    about: "real sockets and processes, the programs of the docs, and the scripts; needs only Node.js",
    files: ["integration/**", "**/*.slow.test.ts"],
    // Many of these tests wait for time to pass, or for processes that they have started.
    workers: CORES + 3,
  },
  long: {
    about: "the unit tests that take too long for npm test; needs only Node.js",
    files: ["**/*.long.*"],
    workers: CORES + 1,
  },
  quick: { about: "the tests of npm test", files: ["**"], workers: CORES + 1 },
} as const satisfies Record<string, Group>;

export type GroupName = keyof typeof GROUPS;
export const GROUP_NAMES = Object.keys(GROUPS) as GroupName[];

/** The variable that limits a run of vitest to one group. */
export const GROUP_VARIABLE = "ROLLCALL_TEST_GROUP";

export const isIn = (group: readonly string[], file: string) => group.some((pattern) => matchesGlob(file, pattern));

/** Whether a test file belongs to a tier. Without a tier, all files do. */
export const isOfTier = (file: string, tier = process.env[TIER_VARIABLE]) =>
  !tier || isIn(NIGHTLY_TESTS, file) === (tier === "nightly");

export const groupOf = (file: string) => GROUP_NAMES.find((name) => isIn(GROUPS[name].files, file)) ?? "quick";

/** The name of the suite to which a test file belongs. */
export const suiteOf = (file: string) =>
  Object.keys(SUITES).find((name) => file.startsWith(`integration/adapters/${name}/`));

/** The servers of the suites to which these files belong. Other tests fetch their servers when they are loaded. */
export const serversOf = (files: readonly string[]) => [
  ...new Set(files.flatMap((file) => SUITES[suiteOf(file) ?? ""] ?? [])),
];

/** Tests whose paths begin like this load built packages, or read a program that the build embeds. */
const ON_THE_BUILD = [
  "adapters/sqlite/",
  "integration/",
  "packages/cli/",
  "packages/cluster/test/processes.",
  "packages/conformance/",
  "packages/create-discovery/",
  "packages/management/",
];

/** Whether one of these test files needs `npm run build`. All others run on the sources. */
export const needBuild = (files: readonly string[]) =>
  files.some((file) => ON_THE_BUILD.some((folder) => file.startsWith(folder)));
