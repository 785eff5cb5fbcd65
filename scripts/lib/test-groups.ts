/**
 * The tests of `npm run test:servers`, as files or as folders with a final slash, with the servers that each needs.
 * Those without a server need a network namespace, or much processor time. All others belong to `npm test`, which has
 * to end within four minutes on two cores.
 */
export const SERVER_TESTS: Readonly<Record<string, readonly string[]>> = {
  "adapters/consul/test/conformance.test.ts": [],
  "adapters/mdns/test/swarm.test.ts": [],
  "integration/adapters/aws/cluster.test.ts": [],
  "integration/adapters/aws/conformance.test.ts": [],
  "integration/adapters/aws/faults-of-ec2.test.ts": [],
  "integration/adapters/aws/faults-of-ecs.test.ts": [],
  "integration/adapters/aws/moto.test.ts": ["moto"],
  "integration/extensions/cli/demo-keep.test.ts": [],
  "integration/extensions/cli/demo-network.test.ts": [],
  "integration/extensions/cli/demo-registry.test.ts": [
    "consul",
    "bind",
    "etcd-old",
    "etcd-new",
    "nats-old",
    "kubernetes",
  ],
  "integration/extensions/cli/demo.test.ts": [],
  "integration/extensions/cli/discover-registries.test.ts": [
    "consul",
    "bind",
    "etcd-new",
    "nats-new",
    "postgres",
    "redis",
    "kubernetes",
  ],
  "integration/extensions/cli/rooms.test.ts": [],
  "integration/system/clients/clients.test.ts": [],
  "integration/system/cluster/connection-floods.test.ts": [],
  "integration/system/cluster/departed-members.test.ts": [],
  "integration/system/cluster/fifty-systems.test.ts": [],
  "integration/system/cluster/networks.test.ts": [],
  "integration/system/cluster/transitions.test.ts": [],
  "integration/system/cluster/two-copies.test.ts": [],
  "integration/adapters/removals.test.ts": [
    "consul",
    "etcd-new",
    "mariadb",
    "mongodb",
    "nats-new",
    "postgres",
    "redis",
  ],
  "integration/adapters/consul/": ["consul"],
  "integration/adapters/dns/": ["bind", "knot", "dnsmasq", "coredns"],
  "integration/system/entities/moves.test.ts": [],
  "integration/adapters/etcd/": ["etcd-old", "etcd-new"],
  "integration/system/failure/broken-connections.test.ts": [],
  "integration/system/failure/partial-faults.test.ts": [],
  "integration/system/failure/partitions.test.ts": [],
  "integration/tools/fuzz/command-line.test.ts": [],
  "integration/tools/fuzz/search.test.ts": [],
  "integration/extensions/grpc/registries.test.ts": ["consul", "etcd-new"],
  "integration/extensions/grpc/traffic.test.ts": ["consul", "etcd-new", "nats-new", "postgres", "redis"],
  "integration/docs/backups.test.ts": ["postgres"],
  "integration/docs/discovery-by-url.test.ts": ["bind", "consul", "etcd-new", "kubernetes"],
  "integration/docs/downing.test.ts": [],
  "integration/docs/frameworks.test.ts": [],
  "integration/docs/testing-your-cluster.test.ts": [],
  "integration/adapters/backend-move.test.ts": ["consul", "etcd-new"],
  "integration/adapters/backends.test.ts": ["consul", "etcd-new", "kubernetes", "postgres"],
  "integration/adapters/backend-crashes.test.ts": [
    "consul",
    "etcd-new",
    "kubernetes",
    "mariadb",
    "mongodb",
    "postgres",
  ],
  "integration/adapters/sqlite/backend-conformance.test.ts": [],
  "integration/docs/tutorial.test.ts": ["postgres", "mongodb", "mariadb", "mysql"],
  "integration/adapters/http/": ["nginx", "nomad"],
  "integration/adapters/kubernetes/": ["etcd-new", "kubernetes", "kubectl"],
  "integration/system/leases/": ["consul", "etcd-old", "postgres"],
  "integration/system/linearizability/checker.test.ts": ["porcupine"],
  "integration/system/linearizability/full.test.ts": ["postgres", "porcupine"],
  "integration/system/linearizability/refusals.test.ts": ["postgres", "porcupine"],
  "integration/system/linearizability/short.test.ts": ["postgres", "porcupine"],
  "integration/extensions/management/incidents.test.ts": ["redis"],
  "integration/extensions/management/key-incidents.test.ts": ["postgres"],
  "integration/extensions/management/page.test.ts": [],
  "integration/extensions/management/proxy.test.ts": ["nginx"],
  "integration/adapters/mdns/": ["avahi"],
  "integration/adapters/mongodb/": ["mongodb"],
  "integration/adapters/mongodb/conformance.test.ts": [],
  "integration/adapters/mongodb/faults.test.ts": [],
  "integration/adapters/mongodb/lease-conformance.test.ts": [],
  "integration/adapters/mongodb/replicated-store-conformance.test.ts": [],
  "integration/adapters/mongodb/whole-system.test.ts": [],
  "integration/adapters/mongodb/linearizability.test.ts": ["mongodb", "postgres", "porcupine"],
  "integration/adapters/nats/": ["nats-old", "nats-new"],
  "integration/extensions/nestjs/example.test.ts": ["nginx"],
  "integration/extensions/nestjs/without-pauses.test.ts": ["nginx"],
  "integration/system/platforms/": ["redis"],
  "integration/adapters/postgres/": ["postgres", "pgbouncer"],
  "integration/adapters/mysql/": ["mariadb", "mysql"],
  "integration/adapters/mysql/mysql/": [],
  "integration/adapters/mysql/mariadb/conformance.test.ts": [],
  "integration/adapters/mysql/mariadb/faults.test.ts": [],
  "integration/adapters/mysql/mariadb/lease-conformance.test.ts": [],
  "integration/adapters/mysql/mariadb/store-pool-conformance.test.ts": [],
  "integration/adapters/mysql/mariadb/whole-system.test.ts": [],
  "integration/adapters/mysql/mariadb/linearizability.test.ts": ["postgres", "porcupine"],
  "integration/adapters/mysql/mysql/linearizability.test.ts": ["postgres", "porcupine"],
  "integration/extensions/prometheus/": ["prometheus"],
  "integration/extensions/prometheus/rolling-restarts.test.ts": ["prometheus"],
  "integration/adapters/redis/": ["redis", "valkey"],
  "integration/released/": ["consul", "etcd-old", "nats-old", "postgres", "redis"],
  "integration/released/older-compilers.test.ts": [],
  "integration/released/stored-form.test.ts": ["postgres", "mariadb", "mongodb"],
  "integration/system/record/": ["postgres"],
  "integration/system/rolling-restart/": [],
  "integration/system/shutdown/": [],
  "integration/tools/simulate/command-line.test.ts": [],
  "integration/tools/simulate/mutants.test.ts": [],
  "integration/tools/soak/": [],
  "integration/extensions/socket.io/failures.test.ts": [],
  "integration/extensions/socket.io/like-redis.test.ts": ["redis"],
  "packages/actors/test/calls/large-values.test.ts": [],
  "packages/cluster/test/many-joining.test.ts": [],
  "packages/cluster/test/scenarios/failure-detection.test.ts": [],
  "packages/cluster/test/scenarios/formation-guard.test.ts": [],
  "packages/cluster/test/scenarios/healing.test.ts": [],
  "packages/cluster/test/scenarios/scale.test.ts": [],
  "packages/conformance/test/broken-adapters.test.ts": [],
  "packages/conformance/test/runners.test.ts": [],
  "packages/core/test/lease/random-faults.test.ts": [],
  "packages/create-discovery/template/test/conformance.test.ts": [],
  "packages/entities/test/merging.test.ts": [],
  "packages/entities/test/workers/at-scale.test.ts": [],
  "packages/join/test/spread.test.ts": [],
  "packages/management/test/nodes/scale.test.ts": [],
  "packages/membership/test/downing/clean-splits.test.ts": [],
  "packages/schedule/test/many-restarts.test.ts": [],
  "packages/swim/test/scenarios/detection.test.ts": [],
  "packages/swim/test/scenarios/dissemination.test.ts": [],
  "packages/swim/test/scenarios/false-alarms.test.ts": [],
  "packages/swim/test/scenarios/invariants.test.ts": [],
  "packages/swim/test/scenarios/lifeguard.test.ts": [],
  "packages/swim/test/scenarios/message-loss.test.ts": [],
  "packages/swim/test/scenarios/partitions.test.ts": [],
  "packages/testkit/test/simulation/simulate.test.ts": [],
  "packages/topics/test/bursts.test.ts": [],
};

/**
 * The tests of {@link SERVER_TESTS} that take long and rarely fail. `npm run ci` leaves them to `npm run ci -- --nightly`,
 * which runs every night and before a release.
 */
export const NIGHTLY_TESTS: readonly string[] = [
  // The same cases run against the real Consul, and in a project that was made from the template.
  "adapters/consul/test/conformance.test.ts",
  "packages/create-discovery/template/test/conformance.test.ts",
  // All three discoveries share the code for requests, which every run tests with ECS.
  "integration/adapters/aws/faults-of-ec2.test.ts",
  // Every run has the store's suite, and tests of all parts on a standalone server and on a replica set.
  "integration/adapters/mongodb/conformance.test.ts",
  "integration/adapters/mongodb/faults.test.ts",
  "integration/adapters/mongodb/lease-conformance.test.ts",
  "integration/adapters/mongodb/linearizability.test.ts",
  "integration/adapters/mongodb/replicated-store-conformance.test.ts",
  "integration/adapters/mongodb/whole-system.test.ts",
  // Every run compiles the released programs with all compilers, and these examples with the newest one.
  "integration/released/older-compilers.test.ts",
  // These test the checks, not the product.
  "integration/system/linearizability/refusals.test.ts",
  "packages/conformance/test/broken-adapters.test.ts",
  // Every run tests the adapter's assumptions on both servers, and its store on MariaDB.
  "integration/adapters/mysql/mysql/",
  "integration/adapters/mysql/mariadb/conformance.test.ts",
  "integration/adapters/mysql/mariadb/faults.test.ts",
  "integration/adapters/mysql/mariadb/lease-conformance.test.ts",
  "integration/adapters/mysql/mariadb/linearizability.test.ts",
  "integration/adapters/mysql/mariadb/store-pool-conformance.test.ts",
  "integration/adapters/mysql/mariadb/whole-system.test.ts",
  // Many nodes, or a long time under load.
  "integration/adapters/sqlite/backend-conformance.test.ts",
  "integration/system/cluster/fifty-systems.test.ts",
  "integration/system/linearizability/full.test.ts",
  "integration/extensions/prometheus/rolling-restarts.test.ts",
  "integration/extensions/nestjs/without-pauses.test.ts",
  "integration/tools/soak/",
  "packages/cluster/test/scenarios/scale.test.ts",
  "packages/management/test/nodes/scale.test.ts",
  "packages/schedule/test/many-restarts.test.ts",
  // Many seeds for state machines that have quick tests, too.
  "packages/core/test/lease/random-faults.test.ts",
  "packages/join/test/spread.test.ts",
  "packages/membership/test/downing/clean-splits.test.ts",
];

/** The tests of {@link SERVER_TESTS} that send requests at a fixed rate, or need a processor for long. Beside others, they fall behind. */
export const LONE_TESTS: readonly string[] = [
  "integration/extensions/grpc/traffic.test.ts",
  "integration/extensions/nestjs/example.test.ts",
  "integration/extensions/nestjs/without-pauses.test.ts",
  "integration/system/cluster/departed-members.test.ts",
];

/** If this variable is set, vitest leaves out {@link NIGHTLY_TESTS}. */
export const WITHOUT_NIGHTLY_VARIABLE = "ROLLCALL_WITHOUT_NIGHTLY";

export const isNightly = (file: string) => NIGHTLY_TESTS.some((place) => file.startsWith(place));

/** The tests of `npm run check:packages`, which packs and installs the published packages. */
export const PACKED_TESTS = "integration/packaging/";

/** Tests below these folders start processes that load built packages, or read a program that the build embeds. */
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

/** The pattern for vitest: one file, or all tests of a folder with a final slash. */
export const patternOf = (place: string) => (place.endsWith("/") ? `${place}**/*.test.ts` : place);

/** The servers that these test files need. */
export function serversOf(files: readonly string[]): string[] {
  const taken = Object.entries(SERVER_TESTS).filter(([place]) => files.some((file) => file.startsWith(place)));
  return [...new Set(taken.flatMap(([, servers]) => servers))];
}
