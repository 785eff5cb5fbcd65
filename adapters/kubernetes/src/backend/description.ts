import type { AdapterDescription, AdapterUrl } from "@rollcall/core";
import { looksSecret, withParts } from "@rollcall/core/adapter";
import { createDiscovery } from "../discovery/discovery.js";
import { kubernetesBackend } from "./backend.js";

function optionsOf({ servers, path, options }: AdapterUrl): AdapterUrl["options"] {
  const [, namespace, name] = /^(?:(.*)\/)?(.*)$/s.exec([...servers, path].join("/")) ?? [];
  // With a selector there is no service, and what is left is the namespace.
  if ("labelSelector" in options && !(name && namespace)) return withParts({ namespace: name || namespace }, options);
  return withParts({ service: name, namespace }, options);
}

/** A path, unless it may be a secret. */
function pathOf(path: unknown): string | undefined {
  return typeof path === "string" && !looksSecret(path) ? path : undefined;
}

/** Reads `k8s:` URLs, for `discoveryFromUrl`, `backendFromUrl` and the command line. */
export const kubernetesAdapter: AdapterDescription = {
  schemes: ["k8s", "kubernetes"],
  examples: ["k8s:shop/orders"],
  whenEmpty: "The API server responded, and the service has no pods, or does not exist in this namespace.",
  optionTypes: { port: "number", includeNotReady: "boolean", lease: "group" },
  discovery(url) {
    // Ignore the options for leases, so that the URL of a backend also works for its discovery.
    const { lease: _, ...options } = optionsOf(url);
    return createDiscovery(options);
  },
  backend: (url) => kubernetesBackend(optionsOf(url)),
  source(url) {
    const { kubeconfig, context, namespace, labelSelector, service } = optionsOf(url);
    return {
      kubeconfig: pathOf(kubeconfig ?? process.env.KUBECONFIG),
      context: context ?? "(current)",
      namespace: namespace ?? "(of the context)",
      labels: typeof labelSelector === "object" ? JSON.stringify(labelSelector) : labelSelector,
      service,
    };
  },
};
