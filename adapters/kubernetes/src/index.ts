/**
 * Rollcall discovery with the Kubernetes API: the EndpointSlices of a service, or the pods with a label. There is no
 * announcement, because Kubernetes knows its pods.
 *
 * @packageDocumentation
 */
export { type KubernetesBackendOptions, kubernetesBackend } from "./backend/backend.js";
export { kubernetesAdapter } from "./backend/description.js";
export { kubernetesDiscovery } from "./discovery/discovery.js";
export { kubernetesLease } from "./lease/lease.js";
export type { KubernetesLeaseOptions } from "./lease/options.js";
export type { KubernetesDiscoveryOptions } from "./options.js";
