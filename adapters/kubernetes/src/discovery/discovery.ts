import { type DefinedDiscovery, type DiscoveryError, defineDiscovery, systemClock, systemRandom } from "@rollcall/core";
import { ApiClient } from "../api/api-client.js";
import { RetryAfter } from "../api/retry-after.js";
import { EXEC_TIMEOUT_MS } from "../credentials/exec-credentials.js";
import { connectionLoader } from "../credentials/load-connection.js";
import { checkOptions, type KubernetesDiscoveryOptions, LONGEST_MS } from "../options.js";
import { endpointSlices } from "../resources/endpoint-slices.js";
import { podsByLabel } from "../resources/pods.js";
import type { Resource } from "../resources/resource.js";
import { Collection } from "./collection.js";
import { type Destination, describeQuery } from "./query-description.js";
import { relist, watchCollection } from "./session.js";

/** Limit of delays by `Retry-After` in a lookup, in milliseconds. */
const LOOKUP_DELAY_MS = 2_500;
/** The same for a subscription, whose first listing has 30 s under supervision. */
const SESSION_DELAY_MS = 20_000;

/** Replaced in tests. */
export interface Overrides {
  /** Objects per page. */
  readonly pageSize?: number;
}

/**
 * Lists the pods of a service, or with a label, in one namespace. Terminating pods are left out.
 *
 * Each subscription has its own connection, which closes with it. Fails with `FORBIDDEN` (has the missing RBAC rule),
 * `UNAUTHENTICATED` (credentials rejected), `MISCONFIGURED` (no credentials, an untrusted server certificate, or no pod
 * with the port), `TIMED_OUT` (no answer) and `UNAVAILABLE` (other errors of the server).
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function kubernetesDiscovery(options: KubernetesDiscoveryOptions): DefinedDiscovery {
  return createDiscovery(options);
}

export function createDiscovery(options: KubernetesDiscoveryOptions, { pageSize }: Overrides = {}): DefinedDiscovery {
  const checked = checkOptions(options);
  const { service, labelSelector = "", namespace, clock = systemClock, random = systemRandom } = checked;
  const name = `kubernetes(${namespace === undefined ? "" : `${namespace}/`}${service ?? labelSelector})`;
  const loader = connectionLoader(name, checked);
  let lastLoaded: Destination | undefined;
  const load = async () => {
    const connection = await loader();
    lastLoaded = { url: connection.url, namespace: connection.namespace ?? "default" };
    return connection;
  };
  const resource = (
    service === undefined ? podsByLabel(labelSelector, checked) : endpointSlices(service, checked)
  ) as Resource;
  const retryAfter = new RetryAfter(clock);
  const open = (maxDelayMs: number, report: (problem: DiscoveryError) => void) => ({
    api: new ApiClient({ ...checked, name, load, resource, namespace, clock, retryAfter, maxDelayMs, pageSize }),
    collection: new Collection(name, resource, checked, report),
  });
  return defineDiscovery({
    // A session checks its server between two watches.
    checkMs: Infinity,
    name,
    clock,
    random,
    // Each step has its own timeout, whose error names the cause. This one leaves room for a second login, and for pages.
    timeoutMs: Math.min(2 * EXEC_TIMEOUT_MS + 4 * checked.timeoutMs, LONGEST_MS),
    dispose: async () => loader[Symbol.dispose](),
    addressHints: () => ({ registryHosts: [process.env.KUBERNETES_SERVICE_HOST] }),
    describeQuery: () => describeQuery(checked, lastLoaded),
    async lookup({ signal, report }) {
      const { api, collection } = open(LOOKUP_DELAY_MS, report);
      using _ = api;
      await relist(api, collection, name, signal);
      return collection.instances();
    },
    async *subscribe({ signal, report }) {
      const { api, collection } = open(SESSION_DELAY_MS, report);
      using _ = api;
      yield* watchCollection(api, collection, { ...checked, name, clock, random }, signal);
    },
  });
}
