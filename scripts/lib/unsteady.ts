import type { Failure } from "./results.ts";

/** The exit code of `npm test` if only tests failed, and build, lint and dependencies passed. */
export const ONLY_TESTS_FAILED = 2;

/** More failed files than this are not caused by a busy machine. */
const MAX_FILES = 4;

/**
 * The only test files that may run a second time, by the reason why a busy machine can fail them. See
 * docs/decisions/0013-second-run-alone.md.
 */
export const MAY_RUN_AGAIN: Readonly<Record<string, readonly string[]>> = {
  "A real server expires a session or a lease in real time, also if the test was too slow to renew it.": [
    "integration/consul/conformance.test.ts",
    "integration/consul/lease-faults.test.ts",
    "integration/etcd/conformance-client.test.ts",
    "integration/etcd/conformance-new.test.ts",
    "integration/etcd/conformance-old.test.ts",
    "integration/etcd/lease-faults.test.ts",
    "integration/kubernetes/conformance.test.ts",
    "integration/kubernetes/lease-conformance.test.ts",
    "integration/kubernetes/lease-faults.test.ts",
    "integration/nats/conformance.test.ts",
    "integration/postgres/conformance.test.ts",
    "integration/postgres/lease-conformance.test.ts",
    "integration/postgres/lease-faults.test.ts",
    "integration/redis/conformance.test.ts",
  ],
  "Real servers restart or elect a leader within a deadline.": [
    "integration/consul/faults.test.ts",
    "integration/dns/conformance.test.ts",
    "integration/dns/faults.test.ts",
    "integration/etcd/cluster.test.ts",
    "integration/etcd/faults.test.ts",
    "integration/kubernetes/faults.test.ts",
    "integration/nats/cluster.test.ts",
    "integration/nats/faults.test.ts",
    "integration/postgres/faults.test.ts",
    "integration/redis/deployments.test.ts",
    "integration/redis/faults.test.ts",
  ],
  "With TLS 1.3, the server's reset can overtake its alert about a missing client certificate.": [
    "integration/nats/credentials.test.ts",
  ],
  "The failure detectors of real processes cannot tell a process that gets no processor from the injected fault.": [
    "integration/failure/broken-connections.test.ts",
    "integration/failure/partial-faults.test.ts",
    "integration/failure/partitions.test.ts",
    "integration/failure/pauses.test.ts",
    "integration/soak/soak.test.ts",
  ],
  "Three processes have to keep up with a fixed rate of requests, and to stop within a real grace period.": [
    "integration/nestjs/example.test.ts",
    "integration/nestjs/without-pauses.test.ts",
  ],
  "A browser starts and renders within a deadline.": ["integration/management/page.test.ts"],
};

/** The failed files, if they are few and all in {@link MAY_RUN_AGAIN}. Otherwise none. */
export function filesToRunAgain(failures: readonly Failure[]): string[] {
  const files = [...new Set(failures.map(({ file }) => file))];
  const allowed = Object.values(MAY_RUN_AGAIN).flat();
  return files.length <= MAX_FILES && files.every((file) => allowed.includes(file)) ? files : [];
}
