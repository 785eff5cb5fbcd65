import { type OptionRules, readOptions, requireOption } from "@rollcall/core";
import { type KubernetesDiscoveryOptions, milliseconds, RULES } from "../options.js";

type Shared = "clock" | "context" | "kubeconfig" | "namespace" | "random" | "serviceAccountPath";

/** Options of {@link kubernetesLease}. Durations are milliseconds. */
export interface KubernetesLeaseOptions extends Pick<KubernetesDiscoveryOptions, Shared> {
  /** Name of the service, the same on all nodes. The names of the objects begin with it. */
  readonly service: string;
  /** Time after which another owner can get the key of a holder that has stopped. At least 1,000. Default 15,000. */
  readonly ttlMs?: number;
  /** Timeout for the response to a request. At most a sixth of `ttlMs`. Default 2,500, or that sixth. */
  readonly requestTimeoutMs?: number;
}

/** What is used for options that are not given; durations in milliseconds. */
export const KUBERNETES_LEASE_DEFAULTS = Object.freeze({
  serviceAccountPath: "/var/run/secrets/kubernetes.io/serviceaccount",
  ttlMs: 15_000,
  requestTimeoutMs: 2_500,
});

export type CheckedLeaseOptions = Omit<KubernetesLeaseOptions, keyof typeof KUBERNETES_LEASE_DEFAULTS> &
  Required<Pick<KubernetesLeaseOptions, keyof typeof KUBERNETES_LEASE_DEFAULTS>>;

const OWNER = "kubernetesLease";

const { clock, context, kubeconfig, namespace, random, serviceAccountPath, service, requestTimeoutMs } = RULES;
const LEASE_RULES: OptionRules<KubernetesLeaseOptions> = {
  ...{ clock, context, kubeconfig, namespace, random, serviceAccountPath, requestTimeoutMs },
  service: { ...service, isRequired: true },
  ttlMs: milliseconds(1_000),
};

/** @throws DiscoveryError `INVALID_OPTION`, naming the option */
export function checkLeaseOptions(options: KubernetesLeaseOptions): CheckedLeaseOptions {
  const checked = readOptions(OWNER, options, LEASE_RULES, KUBERNETES_LEASE_DEFAULTS);
  const longestMs = checked.ttlMs / 6;
  const requestTimeoutMs = options.requestTimeoutMs ?? Math.min(checked.requestTimeoutMs, longestMs);
  const what = `at most a sixth of ttlMs (${checked.ttlMs})`;
  requireOption(OWNER, "requestTimeoutMs", requestTimeoutMs <= longestMs, what);
  return { ...checked, requestTimeoutMs };
}
