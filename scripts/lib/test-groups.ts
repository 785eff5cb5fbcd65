/**
 * The name or the folder of a test says to which group it belongs; see integration/README.md. Groups are glob
 * patterns, relative to the root.
 */
import { matchesGlob } from "node:path";

/** The folders of `integration/adapters` whose tests need servers, and the servers that are fetched before them. */
export const SUITES: Readonly<Record<string, readonly string[]>> = {
  consul: ["consul"],
  dns: ["bind", "knot", "dnsmasq", "coredns"],
  etcd: ["etcd-old", "etcd-new", "etcdctl"],
  http: ["nginx", "nomad"],
  kubernetes: ["etcd-new", "kubernetes", "kubectl"],
  mdns: ["avahi"],
  mongodb: ["mongodb", "postgres", "porcupine"],
  mysql: ["mariadb", "mysql", "postgres", "porcupine"],
  nats: ["nats-old", "nats-new"],
  postgres: ["postgres", "pgbouncer", "pgpool"],
  redis: ["redis", "valkey"],
};

/** The tests of all {@link SUITES}. */
export const SUITE_TESTS = `integration/adapters/{${Object.keys(SUITES).join(",")}}/**/*.test.ts`;

/** Tests across releases. They take the place of the suites when those have ended. */
export const RELEASED_TESTS = ["integration/released/**/*.test.ts"];

/** Tests that take long and rarely fail. `npm run ci` leaves them to `npm run ci -- --nightly`. */
export const NIGHTLY_TESTS = [
  "**/*.nightly.test.ts",
  // Users get these files, so their names have no group.
  "packages/create-discovery/template/**/*.test.ts",
];

/** Tests that send requests at a fixed rate, or need a processor for long. Beside others, they fall behind. */
export const LONE_TESTS = ["**/*.alone.test.ts", "**/*.alone.nightly.test.ts"];

/** The tests of `npm run test:simulations`. They only compute, most of them in virtual time. */
export const SIMULATION_TESTS = [
  "packages/!(conformance)/test/**/*.{slow,nightly}.test.ts",
  "integration/tools/simulate/{mutants,record-search}.slow.test.ts",
];

/** Tests that need a server, a network namespace, or much time. `npm run test:servers` runs all but the simulations. */
export const SLOW_TESTS = [
  "**/*.slow.test.ts",
  ...NIGHTLY_TESTS,
  ...LONE_TESTS,
  SUITE_TESTS,
  "integration/extensions/{management,prometheus}/**/*.test.ts",
  ...RELEASED_TESTS,
  "integration/system/{leases,platforms,record,rolling-restart,shutdown}/**/*.test.ts",
];

/** The real cluster of processes in `npm test`. */
export const CLUSTER_TEST = "integration/system/failure/crashes.test.ts";

/** The tests of `npm run test:docs`, unless they are slow. They run the programs of the pages. */
export const DOCS_TESTS = "integration/docs/**/*.test.ts";

/** The tests of `npm run test:tooling`, unless they are slow. They test the scripts, the harness and the tools. */
export const TOOLING_TESTS = "integration/{harness,tools,workspace}/**/*.test.ts";

/** The tests of `npm run check:packages`, which packs and installs the published packages. */
export const PACKED_TESTS = "integration/packaging/**/*.test.ts";

/** Tests that are complete only in a project that the scaffolder has made. One of {@link PACKED_TESTS} runs them there. */
export const SCAFFOLDED_TESTS = "packages/create-discovery/with-backend/**/*.test.ts";

/** If this variable is set, vitest leaves out {@link NIGHTLY_TESTS}. */
export const WITHOUT_NIGHTLY_VARIABLE = "ROLLCALL_WITHOUT_NIGHTLY";

/** The tests that this run leaves out. */
export const LEFT_TO_NIGHTLY = process.env[WITHOUT_NIGHTLY_VARIABLE] ? NIGHTLY_TESTS : [];

export const isIn = (group: readonly string[], file: string) => group.some((pattern) => matchesGlob(file, pattern));

/** The name of the suite to which a test file belongs. */
export const suiteOf = (file: string) =>
  Object.keys(SUITES).find((name) => file.startsWith(`integration/adapters/${name}/`));

/** The servers of the suites to which these files belong. Other tests fetch their servers when they are loaded. */
export const serversOf = (files: readonly string[]) => [
  ...new Set(files.flatMap((file) => SUITES[suiteOf(file) ?? ""] ?? [])),
];

/** Tests below these folders load built packages, or read a program that the build embeds. */
const ON_THE_BUILD = [
  "adapters/sqlite/",
  "integration/",
  "packages/cli/",
  "packages/conformance/",
  "packages/create-discovery/",
  "packages/demo/",
  "packages/management/",
];

/** Whether one of these test files needs `npm run build`. All others run on the sources. */
export const needBuild = (files: readonly string[]) =>
  files.some((file) => ON_THE_BUILD.some((folder) => file.startsWith(folder)));
