import type { CheckedOptions } from "../options.js";
import type { EndpointSlice } from "./kubernetes-objects.js";
import { familyOf } from "./pod-address.js";
import { choosePort, NOTHING, type Resource } from "./resource.js";

/**
 * The EndpointSlices of a service. Their endpoints are the pods of its selector, ready or not, or were added by hand. A
 * service has several slices if it has many pods, two address families, or pods with different ports.
 */
export function endpointSlices(service: string, options: CheckedOptions): Resource<EndpointSlice> {
  return {
    apiGroup: "discovery.k8s.io",
    plural: "endpointslices",
    verbs: ["list", "watch"],
    labelSelector: `kubernetes.io/service-name=${service}`,
    read({ endpoints, ports }) {
      const present = endpoints ?? [];
      // A headless service without pods has no ports either.
      if (present.length === 0) return NOTHING;
      const choice = choosePort(ports ?? [], options);
      const areLeaving = present.every(({ conditions }) => conditions?.terminating);
      if ("problem" in choice) return areLeaving ? NOTHING : { places: [], problem: choice.problem };
      const places = present.flatMap(({ addresses, conditions, nodeName, zone, targetRef }) => {
        const [host] = addresses ?? [];
        if (host === undefined) return [];
        return {
          uid: targetRef?.uid || undefined,
          host,
          port: choice.port,
          // With publishNotReadyAddresses, `ready` is true for terminating pods as well.
          ready: (conditions?.terminating ? conditions.serving : conditions?.ready) ?? true,
          isTerminating: Boolean(conditions?.terminating),
          rank: familyOf(host) === "IPv4" ? 0 : 1,
          pod: targetRef?.name || undefined,
          node: nodeName || undefined,
          zone: zone || undefined,
        };
      });
      return { places };
    },
  };
}
