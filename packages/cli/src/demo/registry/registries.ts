import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Announcer, DefinedDiscovery } from "@rollcall/core";
import { type AddressForm, consulAddress, dnsAddress, etcdAddress, natsAddress } from "./address-form.js";
import { apiServerFiles, demoApiServerArguments, KUBECONFIG } from "./api-server.js";
import {
  consulConfiguration,
  etcdArguments,
  LOOPBACK,
  nameServerArguments,
  nameServerConfiguration,
} from "./launch.js";

export interface RegistryServer {
  /** The program's name on PATH. */
  readonly program: string;
  /** Where to get the program, for an error message. */
  readonly advice: string;
  /** Arguments for a server on the loopback interface that keeps its data in the folder. */
  arguments(folder: string, ports: readonly number[]): readonly string[];
}

/** A registry through which the nodes of the demo can find each other. */
export interface RegistryKind extends RegistryServer {
  /** The database server that the registry needs. It gets all ports except the first. */
  readonly backend?: RegistryServer;
  /** The number of ports. Clients use the first one. */
  readonly ports: number;
  /** Files to write to the folder before the start, by name. */
  files?(folder: string, ports: readonly number[]): Readonly<Record<string, string>>;
  url(port: number, folder: string): string;
  /** The form of a running registry's address, or the reason why the demo has to start its own. */
  readonly address: AddressForm | { readonly startedOnly: string };
  /** How this registry differs from a real deployment. Printed by the demo. */
  readonly note?: string;
  /** Rejects while the registry is not ready. Default: a successful lookup suffices. */
  ready?(url: string, service: string): Promise<void>;
  /** Loads the adapter on demand. */
  open(url: string, service: string): Promise<DefinedDiscovery & Announcer>;
}

const etcd: RegistryKind = {
  program: "etcd",
  advice: "Debian and Ubuntu have it in the package etcd-server",
  ports: 2,
  arguments(folder, [client, peer]) {
    const peerUrl = `http://${LOOPBACK}:${peer}`;
    return etcdArguments(folder, `http://${LOOPBACK}:${client}`, peerUrl, `default=${peerUrl}`);
  },
  url: (port) => `http://${LOOPBACK}:${port}`,
  address: etcdAddress,
  async open(url, service) {
    const { etcdDiscovery } = await import("@rollcall/etcd");
    return etcdDiscovery({ service, url });
  },
};

const consul: RegistryKind = {
  program: "consul",
  advice: "HashiCorp offers packages and downloads",
  ports: 3,
  arguments(folder, [http, server, serf]) {
    const config = consulConfiguration({ http, server, serf_lan: serf });
    // Development mode keeps all data in memory, but still requires a data folder.
    return ["agent", "-dev", "-node=demo", `-data-dir=${folder}`, `-hcl=${JSON.stringify(config)}`];
  },
  url: (port) => `http://${LOOPBACK}:${port}`,
  address: consulAddress,
  async open(url, service) {
    const { consulDiscovery } = await import("@rollcall/consul");
    return consulDiscovery({ service, url });
  },
};

const DEMO_ZONE = "rollcall-demo.test";
/** Records and negative answers live for one second, the shortest useful TTL. */
const EMPTY_ZONE = `$TTL 1
@ IN SOA ns.${DEMO_ZONE}. admin.${DEMO_ZONE}. 1 3600 600 86400 1
@ IN NS ns.${DEMO_ZONE}.
ns IN A ${LOOPBACK}
`;

const dns: RegistryKind = {
  program: "named",
  advice: "Debian and Ubuntu have it in the package bind9",
  ports: 1,
  arguments: nameServerArguments,
  files: (folder, [port]) => ({
    "named.conf": nameServerConfiguration(folder, Number(port), DEMO_ZONE),
    "zone.db": EMPTY_ZONE,
  }),
  url: (port) => `dns://${LOOPBACK}:${port}/${DEMO_ZONE}`,
  address: dnsAddress,
  async open(url, service) {
    const { updatedZone } = await import("./updated-zone.js");
    return updatedZone(url, service);
  },
};

const kubernetes: RegistryKind = {
  program: "kube-apiserver",
  advice: "it is in the server binaries of each Kubernetes release",
  backend: etcd,
  ports: 1 + etcd.ports,
  arguments: demoApiServerArguments,
  files: apiServerFiles,
  url: (_port, folder) => pathToFileURL(join(folder, KUBECONFIG)).href,
  address: {
    startedOnly: "the demo writes pods, which a running cluster would try to start",
  },
  note: "The API server and its etcd are real, but no kubelet runs. Each process writes the pod that stands for it.",
  async ready(url, service) {
    const { tryPod } = await import("./written-pods.js");
    await tryPod(url, service);
  },
  async open(url, service) {
    const { writtenPods } = await import("./written-pods.js");
    return writtenPods(url, service);
  },
};

const nats: RegistryKind = {
  program: "nats-server",
  advice: "Debian and Ubuntu have it in the package nats-server",
  ports: 1,
  arguments: (folder, [port]) => ["--addr", LOOPBACK, "--port", String(port), "--pid", join(folder, "pid")],
  url: (port) => `nats://${LOOPBACK}:${port}`,
  address: natsAddress,
  async open(url, service) {
    const { natsDiscovery } = await import("@rollcall/nats");
    return natsDiscovery({ service, url });
  },
};

export const REGISTRIES = { consul, dns, etcd, kubernetes, nats } satisfies Readonly<Record<string, RegistryKind>>;

export type RegistryName = keyof typeof REGISTRIES;

export function registryKind(name: RegistryName): RegistryKind {
  return REGISTRIES[name];
}

export const REGISTRY_NAMES = Object.keys(REGISTRIES) as RegistryName[];

export function isRegistryName(text: string): text is RegistryName {
  return Object.hasOwn(REGISTRIES, text);
}
