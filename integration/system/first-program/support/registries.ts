/** The registries of the README's program. Each adapter gets only the address of its server, and keeps all its defaults. */
import { findServer } from "../../../../scripts/lib/server-report.ts";
import { consulRegistry } from "../../../adapters/consul/registry.ts";
import { etcdRegistry } from "../../../adapters/etcd/registry.ts";
import { etcdNew } from "../../../adapters/etcd/versions.ts";
import { kubernetesRegistry } from "../../../adapters/kubernetes/registry.ts";
import { findKubernetes } from "../../../adapters/kubernetes/support/real-server.ts";
import { natsRegistry } from "../../../adapters/nats/registry.ts";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { relay } from "../../../harness/network/relay.ts";
import { addressOf, contactsOf, PORT, type Site } from "../../../harness/network/site.ts";
import { Child } from "../../../harness/processes/child.ts";
import type { Registry } from "../../../harness/registries/registry.ts";
import { findConsul } from "../../../harness/servers/consul.ts";
import { type Dnsmasq, findDnsmasq } from "../../../harness/servers/dns/dnsmasq.ts";
import { findNats } from "../../../harness/servers/nats.ts";

/** The machines of the nodes, and that of the registry. */
export const NODES = [1, 2, 3];
export const SERVER = 4;
const service = "orders-cluster";

export type Start = (
  site: Site,
  onEnd: Cleanup,
) => Promise<{
  /** The argument of the adapter's factory. */
  readonly options: object;
  readonly server?: { kill(): Promise<unknown>; start(): unknown };
}>;

/** By the name of the adapter's package. A function resolves with undefined if its server is not available. */
export const REGISTRIES = {
  static: async () => async () => ({ options: contactsOf(NODES.length) }),
  mdns: async () => async () => ({ options: { service } }),
  dns: () => findServer("dnsmasq", findDnsmasq).then((found) => found && nameServer(found)),
  consul: () => findServer("consul", findConsul).then((found) => found && relayed(consulRegistry(found))),
  etcd: () => etcdNew().then(({ name, program }) => program && relayed(etcdRegistry(name, program))),
  kubernetes: () =>
    findServer("kubernetes", findKubernetes).then((found) => found && relayed(kubernetesRegistry(found))),
  nats: () =>
    findServer("nats-new", () => findNats("new")).then((found) => found && relayed(natsRegistry("nats", found))),
} satisfies Record<string, () => Promise<Start | undefined>>;

function relayed(registry: Registry): Start {
  return async (site, onEnd) => {
    const server = await registry.start({});
    onEnd(() => server[Symbol.asyncDispose]());
    await relay(site.machine(SERVER), server.port, onEnd);
    const pods = NODES.map((number) => ({ host: addressOf(number), port: PORT, id: `pod-${number}` }));
    if (registry.without?.announce) await server.put(service, pods);
    const options = Object.entries(server.options(service, { host: addressOf(SERVER), port: server.port }));
    return { server, options: Object.fromEntries(options.filter(([name]) => !name.endsWith("Ms"))) };
  };
}

function nameServer({ env, programs }: Dnsmasq): Start {
  const name = "_rollcall._tcp.orders.test";
  const flags = "--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/test/".split(" ");
  const records = NODES.flatMap((number) => [
    `--srv-host=${name},node-${number}.orders.test,${PORT}`,
    `--host-record=node-${number}.orders.test,${addressOf(number)}`,
  ]);
  return async (site) => {
    const launch = () =>
      new Child([programs.dnsmasq, ...flags, ...records], { ...site.machine(SERVER).processOptions, env });
    let child = launch();
    return {
      options: { name, url: [addressOf(SERVER)] },
      server: { kill: () => child.kill(), start: () => (child = launch()) },
    };
  };
}
