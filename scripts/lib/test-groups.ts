import type { ServerName } from "../../integration/servers/fetch.ts";

/**
 * The tests of `npm run test:servers`, as files or as folders with a final slash, with the servers that each needs.
 * Those without a server need a network namespace, or much processor time. All others belong to `npm test`, which has
 * to end within four minutes on two cores.
 */
export const SERVER_TESTS: Readonly<Record<string, readonly ServerName[]>> = {
  "adapters/consul/test/conformance.test.ts": [],
  "adapters/mdns/test/swarm.test.ts": [],
  "integration/aws/cluster.test.ts": [],
  "integration/aws/conformance.test.ts": [],
  "integration/aws/faults-of-ec2.test.ts": [],
  "integration/aws/faults-of-ecs.test.ts": [],
  "integration/aws/moto.test.ts": ["moto"],
  "integration/cli/demo-keep.test.ts": [],
  "integration/cli/demo-network.test.ts": [],
  "integration/cli/demo-registry.test.ts": ["consul", "bind", "etcd-old", "etcd-new", "nats-old", "kubernetes"],
  "integration/cli/demo.test.ts": [],
  "integration/cli/discover-registries.test.ts": [
    "consul",
    "bind",
    "etcd-new",
    "nats-new",
    "postgres",
    "redis",
    "kubernetes",
  ],
  "integration/cli/rooms.test.ts": [],
  "integration/cluster/connection-floods.test.ts": [],
  "integration/cluster/departed-members.test.ts": [],
  "integration/cluster/fifty-systems.test.ts": [],
  "integration/cluster/networks.test.ts": [],
  "integration/cluster/two-copies.test.ts": [],
  "integration/consul/": ["consul"],
  "integration/dns/": ["bind", "knot", "dnsmasq", "coredns"],
  "integration/entities/moves.test.ts": [],
  "integration/etcd/": ["etcd-old", "etcd-new"],
  "integration/failure/broken-connections.test.ts": [],
  "integration/failure/partial-faults.test.ts": [],
  "integration/failure/partitions.test.ts": [],
  "integration/fuzz/command-line.test.ts": [],
  "integration/fuzz/search.test.ts": [],
  "integration/grpc/registries.test.ts": ["consul", "etcd-new"],
  "integration/guide/downing.test.ts": [],
  "integration/guide/frameworks.test.ts": [],
  "integration/guide/testing-your-cluster.test.ts": [],
  "integration/http/": ["nginx", "nomad"],
  "integration/kubernetes/": ["etcd-new", "kubernetes", "kubectl"],
  "integration/leases/": ["consul", "etcd-old", "postgres"],
  "integration/linearizability/checker.test.ts": ["porcupine"],
  "integration/linearizability/full.test.ts": ["postgres", "porcupine"],
  "integration/linearizability/refusals.test.ts": ["postgres", "porcupine"],
  "integration/linearizability/short.test.ts": ["postgres", "porcupine"],
  "integration/management/incidents.test.ts": ["redis"],
  "integration/management/page.test.ts": [],
  "integration/management/proxy.test.ts": ["nginx"],
  "integration/mdns/": ["avahi"],
  "integration/nats/": ["nats-old", "nats-new"],
  "integration/nestjs/example.test.ts": ["nginx"],
  "integration/nestjs/without-pauses.test.ts": ["nginx"],
  "integration/platforms/": ["redis"],
  "integration/postgres/": ["postgres", "pgbouncer"],
  "integration/prometheus/": ["prometheus"],
  "integration/prometheus/rolling-restarts.test.ts": ["prometheus"],
  "integration/redis/": ["redis", "valkey"],
  "integration/released/": ["consul", "etcd-old", "nats-old", "postgres", "redis"],
  "integration/rolling-restart/": [],
  "integration/shutdown/": [],
  "integration/simulate/command-line.test.ts": [],
  "integration/simulate/mutants.test.ts": [],
  "integration/soak/": [],
  "integration/socket.io/failures.test.ts": [],
  "integration/socket.io/like-redis.test.ts": ["redis"],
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
  "integration/aws/faults-of-ec2.test.ts",
  // These test the checks, not the product.
  "integration/linearizability/refusals.test.ts",
  "integration/simulate/mutants.test.ts",
  "packages/conformance/test/broken-adapters.test.ts",
  // Many nodes, or a long time under load.
  "integration/cluster/fifty-systems.test.ts",
  "integration/linearizability/full.test.ts",
  "integration/prometheus/rolling-restarts.test.ts",
  "integration/nestjs/without-pauses.test.ts",
  "integration/soak/",
  "packages/cluster/test/scenarios/scale.test.ts",
  "packages/management/test/nodes/scale.test.ts",
  "packages/schedule/test/many-restarts.test.ts",
  // Many seeds for state machines that have quick tests, too.
  "packages/core/test/lease/random-faults.test.ts",
  "packages/join/test/spread.test.ts",
  "packages/membership/test/downing/clean-splits.test.ts",
  "packages/swim/test/scenarios/detection.test.ts",
  "packages/swim/test/scenarios/dissemination.test.ts",
  "packages/swim/test/scenarios/false-alarms.test.ts",
  "packages/swim/test/scenarios/invariants.test.ts",
  "packages/swim/test/scenarios/lifeguard.test.ts",
  "packages/swim/test/scenarios/message-loss.test.ts",
  "packages/swim/test/scenarios/partitions.test.ts",
];

/** If this variable is set, vitest leaves out {@link NIGHTLY_TESTS}. */
export const WITHOUT_NIGHTLY_VARIABLE = "ROLLCALL_WITHOUT_NIGHTLY";

export const isNightly = (file: string) => NIGHTLY_TESTS.some((place) => file.startsWith(place));

/** The tests of `npm run check:packages`, which packs and installs the published packages. */
export const PACKED_TESTS = "integration/packages/";

/** Tests below these folders start processes that load built packages, or read the built management page. */
const ON_THE_BUILD = [
  "integration/",
  "packages/cli/",
  "packages/conformance/",
  "packages/create-discovery/",
  "packages/management/",
];

/** Whether one of these test files needs `npm run build`. All others run on the sources. */
export const needBuild = (files: readonly string[]) =>
  files.some((file) => ON_THE_BUILD.some((folder) => file.startsWith(folder)));

/** The pattern for vitest: one file, or all tests of a folder with a final slash. */
export const patternOf = (place: string) => (place.endsWith("/") ? `${place}**/*.test.ts` : place);

/** The servers that these test files need. */
export function serversOf(files: readonly string[]): ServerName[] {
  const taken = Object.entries(SERVER_TESTS).filter(([place]) => files.some((file) => file.startsWith(place)));
  return [...new Set(taken.flatMap(([, servers]) => servers))];
}
