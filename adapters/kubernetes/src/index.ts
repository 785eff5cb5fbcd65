/**
 * Rollcall discovery with the Kubernetes API: the EndpointSlices of a service, or the pods with a label. There is no
 * announcement, because Kubernetes knows its pods.
 *
 * @packageDocumentation
 */
import type { DefinedDiscovery } from "@rollcall/core";
import { createDiscovery } from "./discovery/discovery.js";
import type { KubernetesDiscoveryOptions } from "./options.js";

export { type KubernetesBackendOptions, kubernetesBackend } from "./backend/backend.js";
export { kubernetesAdapter } from "./backend/description.js";
export { kubernetesLease } from "./lease/kubernetes-lease.js";
export type { KubernetesLeaseOptions } from "./lease/lease-options.js";
export type { KubernetesDiscoveryOptions } from "./options.js";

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
