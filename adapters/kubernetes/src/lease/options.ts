import { ADAPTER_RULES, type OptionRules, readOptions, requireOption } from "@rollcall/core/adapter";
import { type KubernetesDiscoveryOptions, milliseconds, RULES } from "../options.js";

type Shared = "clock" | "context" | "kubeconfig" | "namespace" | "random" | "serviceAccountPath";

/** Options of {@link kubernetesLease}. Durations are milliseconds. */
export interface KubernetesLeaseOptions extends Pick<KubernetesDiscoveryOptions, Shared> {
  /** Name with which the names of the `Lease` objects begin, the same on all nodes. */
  readonly service: string;
  /** Time after which another owner can get the key of a holder that has stopped. At least 1,000. Default 15,000. */
  readonly ttlMs?: number;
  /**
   * Timeout for the response to a request. It may be at most a sixth of `ttlMs`. Default: 2,500, or a sixth of `ttlMs`
   * if that is less.
   */
  readonly timeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const KUBERNETES_LEASE_DEFAULTS = Object.freeze({
  serviceAccountPath: "/var/run/secrets/kubernetes.io/serviceaccount",
  ttlMs: 15_000,
  timeoutMs: 2_500,
});

export type CheckedLeaseOptions = Omit<KubernetesLeaseOptions, keyof typeof KUBERNETES_LEASE_DEFAULTS> &
  Required<Pick<KubernetesLeaseOptions, keyof typeof KUBERNETES_LEASE_DEFAULTS>>;

const { context, kubeconfig, namespace, serviceAccountPath, service, timeoutMs } = RULES;
const LEASE_RULES: OptionRules<KubernetesLeaseOptions> = {
  ...ADAPTER_RULES,
  context,
  kubeconfig,
  namespace,
  serviceAccountPath,
  timeoutMs,
  service: { ...service, isRequired: true },
  ttlMs: milliseconds(1_000),
};

/** @throws DiscoveryError `INVALID_OPTION`, naming the option */
export function checkLeaseOptions(options: KubernetesLeaseOptions, owner = "kubernetesLease"): CheckedLeaseOptions {
  const checked = readOptions(owner, options, LEASE_RULES, KUBERNETES_LEASE_DEFAULTS);
  const longestMs = checked.ttlMs / 6;
  const timeoutMs = options.timeoutMs ?? Math.min(checked.timeoutMs, longestMs);
  const what = `at most a sixth of ttlMs (${checked.ttlMs})`;
  requireOption(owner, "timeoutMs", timeoutMs <= longestMs, what);
  return { ...checked, timeoutMs };
}
