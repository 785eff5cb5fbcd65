import { type OptionRules, readOptions } from "@rollcall/core/adapter";
import { type Backend, defineBackend } from "@rollcall/core/backend";
import { createDiscovery } from "../discovery/discovery.js";
import { kubernetesLease } from "../lease/lease.js";
import { checkLeaseOptions, type KubernetesLeaseOptions } from "../lease/options.js";
import { checkOptions, type KubernetesDiscoveryOptions, RULES } from "../options.js";

/** Options of {@link kubernetesBackend}. */
export interface KubernetesBackendOptions extends Omit<KubernetesDiscoveryOptions, "service"> {
  /**
   * Name of the leases, and of the Service whose pods are listed. Unlike the discovery, the backend accepts it beside
   * `labelSelector`, and then uses it only for the leases. Default: the name of the system.
   */
  readonly service?: string | undefined;
  /** Any of the options of `kubernetesLease`, for the backend's leases. Default: the server and the credentials of the discovery. */
  readonly lease?: Partial<KubernetesLeaseOptions> | undefined;
}

const OWNER = "kubernetesBackend";
/** Stands for the name of the system, which is known only at the start. */
const ANY_SYSTEM = "system";
const BACKEND_RULES: OptionRules<KubernetesBackendOptions> = {
  ...RULES,
  service: { ...RULES.service, holds: (value) => value === null || RULES.service.holds(value) },
  // `condition && { … }` can give a boolean, which sets no option.
  lease: { what: "an object", holds: (value) => ["object", "boolean"].includes(typeof value), isSecret: true },
};
const SHARED = ["namespace", "kubeconfig", "context", "serviceAccountPath", "clock", "random"] as const;

/**
 * Discovery and leases, for `settings.backend`. It has no store.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function kubernetesBackend(all: KubernetesBackendOptions = {}): Backend {
  const { lease: own, service: given, ...options } = readOptions(OWNER, all, BACKEND_RULES, {});
  const shared = Object.fromEntries(SHARED.map((name) => [name, options[name]]));
  const ofDiscovery = (service: string) => (options.labelSelector === undefined ? { ...options, service } : options);
  checkOptions(ofDiscovery(ANY_SYSTEM), OWNER);
  checkLeaseOptions({ ...shared, service: ANY_SYSTEM, ...own }, `${OWNER}: lease`);
  return defineBackend({
    name: "kubernetes",
    open({ system }) {
      const service = given ?? system;
      const discovery = createDiscovery(ofDiscovery(service));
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
