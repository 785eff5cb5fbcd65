import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { folder, kubeconfigFile } from "../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { PODS, pod, running } from "../../adapters/kubernetes/test/support/objects.ts";
import { findServer } from "../../scripts/lib/server-report.ts";
import { consul } from "../adapters/consul/program.ts";
import { consulRegistry } from "../adapters/consul/registry.ts";
import { bind } from "../adapters/dns/name-servers.ts";
import { Place } from "../adapters/dns/place.ts";
import { etcdRegistry } from "../adapters/etcd/registry.ts";
import { etcdNew } from "../adapters/etcd/versions.ts";
import { findKubernetes, realServer } from "../adapters/kubernetes/support/real-server.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import type { Registry } from "../harness/registries/registry.ts";
import { RegistryFixture } from "../harness/registries/registry-fixture.ts";

const PROGRAM = join(import.meta.dirname, "programs/any-platform.ts");
const etcd = await etcdNew();
const kubernetes = await findServer("kubernetes", findKubernetes);
const startBind = bind.start;

/** Prepares a platform for nodes on these ports, and returns its URL. */
type Platform = (ports: readonly number[]) => Promise<string>;

function announcingIn(scheme: string, registry: Registry): Platform {
  return async () => {
    const { server, service } = await RegistryFixture.begin(registry, onTestFinished);
    return `${scheme}://127.0.0.1:${server.port}/${service}`;
  };
}

const PLATFORMS: Record<string, Platform | undefined> = {
  "a static list": async (ports) => `static:${ports.map((port) => `127.0.0.1:${port}`).join(", ")}`,
  mDNS: async () => `mdns:orders?interfaces=127.0.0.1&port=${await freePort()}`,
  DNS:
    startBind &&
    (async (ports) => {
      const zone = await startBind();
      onTestFinished(() => zone[Symbol.asyncDispose]());
      const place = new Place(zone);
      await place.add(ports.map((port) => ({ host: "127.0.0.1", port })));
      return `dns://${zone.address}/${place.name}`;
    }),
  Consul: consul && announcingIn("consul", consulRegistry(consul)),
  etcd: etcd.program && announcingIn("etcd", etcdRegistry(etcd.name, etcd.program)),
  Kubernetes:
    kubernetes &&
    (async (ports) => {
      const real = await realServer(kubernetes).start(onTestFinished);
      const namespace = await real.namespace();
      // Pods, because EndpointSlices must not contain loopback addresses.
      for (const containerPort of ports) {
        const object = pod(`orders-${containerPort}`, {
          labels: { app: "orders" },
          ports: [{ name: "cluster", containerPort }],
        });
        await real.writer.create(namespace, PODS, object);
        await real.writer.setStatus(namespace, PODS, object.metadata.name, running(["127.0.0.1"], true));
      }
      const parts = { server: `https://127.0.0.1:${real.port}`, ca: real.ca, token: real.adminToken };
      const kubeconfig = await kubeconfigFile(await folder(onTestFinished), parts);
      return `k8s:${namespace}?labelSelector=app=orders&kubeconfig=${kubeconfig}`;
    }),
};

for (const [name, prepare] of Object.entries(PLATFORMS)) {
  it.skipIf(!prepare)(
    `the same program forms a cluster on ${name}, by one variable`,
    { timeout: 300_000 },
    async () => {
      const ports = [await freePort(), await freePort()].sort();
      const env = { DISCOVERY: await (prepare as Platform)(ports) };
      const nodes = ports.map((port) => startProgram(PROGRAM, { args: [String(port)], env }));
      for (const node of nodes)
        expect(await node.nextLine()).toBe(ports.map((port) => `127.0.0.1:${port} is up`).join(", "));
    },
  );
}
