import { type Backend, defineBackend } from "@rollcall/core/backend";
import { createDiscovery } from "../discovery/discovery.js";
import { kubernetesLease } from "../lease/kubernetes-lease.js";
import type { KubernetesLeaseOptions } from "../lease/lease-options.js";
import type { KubernetesDiscoveryOptions } from "../options.js";

/** Options of `kubernetesBackend`: those of `kubernetesDiscovery`, and these. */
export interface KubernetesBackendOptions extends Omit<KubernetesDiscoveryOptions, "service"> {
  /** Name of the Service whose pods are listed, unless `labelSelector` is given, and of the leases. Default: the name of the system. */
  readonly service?: string | undefined;
  /** Options of `kubernetesLease`. Default: the server and the credentials of the discovery. */
  readonly lease?: Partial<KubernetesLeaseOptions> | undefined;
}

const SHARED = ["namespace", "kubeconfig", "context", "serviceAccountPath", "clock", "random"] as const;

/**
 * Discovery and leases, for `settings.backend`. It has no store. The start of the system throws `INVALID_OPTION` for an
 * invalid option.
 */
export function kubernetesBackend({ lease: own, service: given, ...options }: KubernetesBackendOptions = {}): Backend {
  const shared = Object.fromEntries(SHARED.map((name) => [name, options[name]]));
  return defineBackend({
    name: "kubernetes",
    open({ system }) {
      const service = given ?? system;
      const discovery = createDiscovery(options.labelSelector === undefined ? { ...options, service } : options);
      const lease = kubernetesLease({ ...shared, service, ...own });
      return { discovery, lease, selection: { labelSelector: describeSelector(options.labelSelector) } };
    },
  });
}

/** The same string for the same requirements, in whichever order and form they are written. */
function describeSelector(selector: KubernetesBackendOptions["labelSelector"]): string | undefined {
  if (selector === undefined) return undefined;
  // A comma in parentheses belongs to a set, as in `tier in (web,api)`.
  const requirements =
    typeof selector === "string"
      ? selector.split(/,(?![^()]{0,1000}\))/).map((each) => each.trim())
      : Object.entries(selector).map(([label, value]) => `${label}=${value}`);
  return requirements.sort().join(",");
}
