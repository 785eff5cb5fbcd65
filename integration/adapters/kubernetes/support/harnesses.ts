import { type ConformanceHarness, type FaultProxy, faultProxy } from "@rollcall/conformance";
import type { ServiceInstance } from "@rollcall/core";
import { kubernetesDiscovery } from "@rollcall/kubernetes";
import { folder, kubeconfigFile } from "../../../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { endpointOf, PODS, pod, running, SLICES, slice } from "../../../../adapters/kubernetes/test/support/objects.ts";
import type { Cleanup } from "../../../harness/cleanup.ts";
import type { ApiServer } from "./api-server.ts";

const CANNOT_ANNOUNCE = {
  announce: "Kubernetes registers pods itself",
  listsItself: "it cannot announce",
  forget: "it cannot announce",
} as const;

/** A silent server is noticed soon. */
const SHORT = { inactivityMs: 2_000, timeoutMs: 3_000 } as const;

/** The EndpointSlices of a service, one for each instance. */
export function slicesHarness(start: () => Promise<ApiServer>, onEnd: Cleanup): ConformanceHarness {
  return harness(
    "EndpointSlices",
    start,
    onEnd,
    { metadata: "an EndpointSlice cannot contain them" },
    (server, namespace) => {
      const writer = writerOf(server, namespace, SLICES);
      const write = (name: string, instance: ServiceInstance) => {
        const ports = [{ name: "cluster", port: instance.port }];
        return writer.put(slice("orders", name, { endpoints: [endpointOf(instance)], ports }));
      };
      return {
        add: (instance) => write(nameOf(instance), instance),
        remove: (instance) => writer.delete(nameOf(instance)),
        addDuplicate: (instance) => write(`again-${nameOf(instance)}`, instance),
        addMalformed: () => {
          const endpoints = [{ addresses: ["10.9.9.9"] }];
          return writer.put(slice("orders", "malformed", { endpoints, ports: [{ name: "cluster", port: null }] }));
        },
        // Slices are listed by name. Rename them in reverse order; for a moment both versions exist.
        async reorder() {
          const all = writer.written();
          for (const [index, object] of all.entries()) {
            await writer.put({ ...object, metadata: { ...object.metadata, name: `reordered-${all.length - index}` } });
          }
          for (const { metadata } of all) await writer.delete(metadata.name);
        },
      };
    },
  );
}

/** Pods with a label. */
export function podsHarness(start: () => Promise<ApiServer>, onEnd: Cleanup): ConformanceHarness {
  const without = {
    metadata: "a pod's labels are not used as metadata",
    ids: "the server chooses the uid",
    order: "the server lists by name, and pods cannot be renamed",
  };
  return harness("pods", start, onEnd, without, (server, namespace) => {
    const writer = writerOf(server, namespace, PODS);
    const write = async (name: string, { host, port }: ServiceInstance) => {
      const ports = [{ name: "cluster", containerPort: port }];
      // The specification of a pod is immutable.
      if (!writer.has(name)) await writer.put(pod(name, { labels: { app: "orders" }, ports }));
      await server.writer.setStatus(namespace, PODS, name, running([host]));
    };
    return {
      add: (instance) => write(nameOf(instance), instance),
      remove: (instance) => writer.delete(nameOf(instance)),
      addDuplicate: (instance) => write(`again-${nameOf(instance)}`, instance),
      addMalformed: async () => {
        await writer.put(pod("malformed", { labels: { app: "orders" }, ports: [{ name: "other", containerPort: 1 }] }));
        await server.writer.setStatus(namespace, PODS, "malformed", running(["10.9.9.9"]));
      },
    };
  });
}

type Deeds = Pick<
  Awaited<ReturnType<ConformanceHarness["open"]>>,
  "add" | "remove" | "addDuplicate" | "addMalformed" | "reorder"
>;

function harness(
  what: "EndpointSlices" | "pods",
  start: () => Promise<ApiServer>,
  onEnd: Cleanup,
  without: ConformanceHarness["without"],
  deeds: (server: ApiServer, namespace: string) => Deeds,
): ConformanceHarness {
  let server: Promise<ApiServer> | undefined;
  const configure = async ({ ca, adminToken }: ApiServer, door: FaultProxy, token = adminToken) => {
    const url = `${ca === undefined ? "http" : "https"}://${door.host}:${door.port}`;
    return kubeconfigFile(await folder(onEnd), { server: url, token, ...(ca !== undefined && { ca }) });
  };
  return {
    name: `kubernetes, ${what}`,
    has: ["idle", "options"],
    settleMs: 30_000,
    quietMs: 400,
    without: { ...CANNOT_ANNOUNCE, otherServices: "the API server selects the objects by their labels", ...without },
    async open() {
      server ??= start();
      const running = await server;
      const door = await faultProxy({ port: running.port });
      const given = await configure(running, door);
      const namespace = await running.namespace();
      const create = (name: string, kubeconfig = given) => {
        const common = { namespace, kubeconfig, portName: "cluster", ...SHORT };
        return what === "pods" ? { ...common, labelSelector: `app=${name}` } : { ...common, service: name };
      };
      return {
        ...deeds(running, namespace),
        create: (pass) => kubernetesDiscovery(pass(create("orders"))),
        createUnknown: (pass) => kubernetesDiscovery(pass(create("unheard-of"))),
        createWithPassword: async (pass, token) =>
          kubernetesDiscovery(pass(create("orders", await configure(running, door, token)))),
        door,
      };
    },
  };
}

/** Creates or replaces objects by name. */
function writerOf({ writer }: ApiServer, namespace: string, collection: string) {
  const written = new Map<string, Parameters<ApiServer["writer"]["create"]>[2]>();
  return {
    has: (name: string) => written.has(name),
    written: () => [...written.values()],
    async put(object: Parameters<ApiServer["writer"]["create"]>[2]) {
      const { name } = object.metadata;
      if (written.has(name)) await writer.replace(namespace, collection, object);
      else await writer.create(namespace, collection, object);
      written.set(name, object);
    },
    async delete(name: string) {
      await writer.delete(namespace, collection, name);
      written.delete(name);
    },
  };
}

function nameOf({ host, port }: ServiceInstance): string {
  return `i-${host.replaceAll(/[^a-z\d]/g, "-")}-${port}`;
}
