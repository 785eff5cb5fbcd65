import { looksSecret, shownUrl } from "@rollcall/core/adapter";
import type { CheckedOptions } from "../options.js";

/** The API server and the default namespace, as the service account or the kubeconfig names them. */
export interface Destination {
  readonly url: string;
  readonly namespace: string;
}

/** @param destination undefined until the first request has read the credentials */
export function describeQuery(options: CheckedOptions, destination: Destination | undefined): string {
  const { addressFamily, includeNotReady, labelSelector, port, portName, service } = options;
  const namespace = options.namespace ?? destination?.namespace;
  const owner = service === undefined ? `with the labels ${labelSelector}` : `of the service ${service}`;
  const place = namespace === undefined ? "its own namespace" : `the namespace ${namespace}`;
  const pods = `the ${includeNotReady ? "" : "ready "}pods ${owner} in ${place}`;
  const family = addressFamily === undefined ? "" : `their ${addressFamily} address and `;
  const declared = portName === undefined ? "their only TCP port, as portName is not set" : `their port ${portName}`;
  return `${describeServer(options, destination)} for ${pods}, with ${family}${port === undefined ? declared : `the port ${port}`}`;
}

function describeServer({ context, kubeconfig }: CheckedOptions, destination: Destination | undefined): string {
  const server = `the API server of Kubernetes${destination ? ` at ${shownUrl(destination.url)}` : ""}`;
  const details = [
    ...(kubeconfig === undefined || looksSecret(kubeconfig) ? [] : [`kubeconfig: ${kubeconfig}`]),
    ...(context === undefined ? [] : [`context: ${context}`]),
  ];
  return details.length === 0 ? server : `${server} (${details.join("; ")})`;
}
