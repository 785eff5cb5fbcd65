import { readFile } from "node:fs/promises";
import { request } from "node:https";
import { fileURLToPath } from "node:url";
import { type Announcer, type DefinedDiscovery, defineDiscovery, type ServiceInstance } from "@rollcall/core";
import { kubernetesDiscovery } from "@rollcall/kubernetes";

const WITHDRAW_LIMIT_MS = 2_000;
const TRY_LIMIT_MS = 2_000;

/**
 * The pods with a label, where each node writes its own pod. The adapter does not announce, because Kubernetes creates
 * the pods that it runs. EndpointSlices would not work here: they reject loopback addresses.
 *
 * @param url of the demo's kubeconfig, `file:`
 */
export function writtenPods(url: string, service: string): DefinedDiscovery & Announcer {
  const kubeconfig = fileURLToPath(url);
  const discovery = kubernetesDiscovery({ kubeconfig, labelSelector: { app: service } });
  return defineDiscovery({
    // The source checks its own watch.
    checkMs: Infinity,
    name: discovery.name,
    lookup: (request) => discovery.lookup(request),
    subscribe: (request) => discovery.subscribe(request),
    async announce(self, { signal }) {
      const pod = podOf(service, self);
      const { name } = pod.metadata;
      // A killed process leaves its pod behind. Its successor has the same address.
      await remove(kubeconfig, name, signal);
      await ask(kubeconfig, { method: "POST", body: pod }, signal);
      await ask(kubeconfig, { method: "PATCH", path: `/${name}/status`, body: runningAt(self.host) }, signal);
      return { withdraw: () => remove(kubeconfig, name, AbortSignal.timeout(WITHDRAW_LIMIT_MS)) };
    },
    dispose: () => discovery[Symbol.asyncDispose](),
  });
}

/** Rejects while the server does not accept pods, which takes longer than answering. */
export async function tryPod(url: string, service: string): Promise<void> {
  const body = podOf(service, { host: "127.0.0.1", port: 1 });
  const order: Order = { method: "POST", path: "?dryRun=All", body };
  await ask(fileURLToPath(url), order, AbortSignal.timeout(TRY_LIMIT_MS));
}

/** @param port part of the pod's name, which tells the nodes on this machine apart */
function podOf(service: string, { port: containerPort }: ServiceInstance) {
  return {
    metadata: { name: `${service}-${containerPort}`, labels: { app: service } },
    spec: { containers: [{ name: "node", image: "demo.invalid/node", ports: [{ containerPort }] }] },
  };
}

/** The status that a kubelet reports for a ready pod. */
function runningAt(ip: string) {
  const conditions = [{ type: "Ready", status: "True" }];
  return { status: { phase: "Running", podIP: ip, podIPs: [{ ip }], conditions } };
}

function remove(kubeconfig: string, name: string, signal: AbortSignal): Promise<void> {
  // Without a kubelet, nothing would confirm a graceful deletion.
  return ask(kubeconfig, { method: "DELETE", path: `/${name}?gracePeriodSeconds=0`, accepts: 404 }, signal);
}

interface Order {
  readonly method: "POST" | "PATCH" | "DELETE";
  /** Appended to the URL of the pods. */
  readonly path?: string;
  readonly body?: object;
  /** A status code other than 2xx that counts as success. */
  readonly accepts?: number;
}

/** @throws Error with the server's answer; the signal's reason if it aborts */
async function ask(kubeconfig: string, order: Order, signal: AbortSignal): Promise<void> {
  const { method, path = "", body, accepts } = order;
  const { clusters, contexts, users } = JSON.parse(await readFile(kubeconfig, "utf8"));
  const { server, "certificate-authority": file } = clusters[0].cluster;
  const ca = await readFile(file);
  const headers = {
    authorization: `Bearer ${users[0].user.token}`,
    "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
  };
  const url = `${server}/api/v1/namespaces/${contexts[0].context.namespace}/pods${path}`;
  await new Promise<void>((resolve, reject) => {
    const asking = request(url, { method, headers, ca, signal, agent: false }, async (response) => {
      try {
        const answer = Buffer.concat(await response.toArray()).toString();
        const { statusCode = 500 } = response;
        if (statusCode < 300 || statusCode === accepts) resolve();
        else reject(new Error(`${server} responds to ${method} pods${path} with ${statusCode}: ${answer}`));
      } catch (error) {
        reject(error);
      }
    });
    asking.on("error", reject).end(body && JSON.stringify(body));
  });
}
