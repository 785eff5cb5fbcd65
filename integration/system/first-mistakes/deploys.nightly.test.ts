import { setTimeout as sleep } from "node:timers/promises";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { map, type ServiceDiscovery, type ServiceInstance } from "@rollcall/core";
import { dnsDiscovery } from "@rollcall/dns";
import { staticDiscovery } from "@rollcall/static";
import { it, type TestContext } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { consul } from "../../adapters/consul/program.ts";
import { consulRegistry } from "../../adapters/consul/registry.ts";
import { kubernetesRegistry } from "../../adapters/kubernetes/registry.ts";
import { findKubernetes } from "../../adapters/kubernetes/support/real-server.ts";
import { freePort } from "../../harness/ports.ts";
import type { Registry } from "../../harness/registries/registry.ts";
import { type Dnsmasq, DnsmasqServer, DOMAIN, findDnsmasq } from "../../harness/servers/dns/dnsmasq.ts";

const dnsmasq = await findServer("dnsmasq", findDnsmasq);
const kubernetes = await findServer("kubernetes", findKubernetes);
/** The minute after which a member warns, with the pauses between its checks. In milliseconds. */
const WARNS_WITHIN_MS = 75_000;
const TIMEOUT_MS = 400_000;

interface Platform {
  discovery(): ServiceDiscovery;
  /** Called before a node starts, and after it has ended. Missing if the platform does not change the listing. */
  add?(instance: ServiceInstance): Promise<void>;
  remove?(instance: ServiceInstance): Promise<void>;
  /** Whether the addresses of ended nodes stay listed. */
  readonly keepsAddresses: boolean;
}

const freeAddresses = () => Array.fromAsync({ length: 4 }, async () => ({ host: "127.0.0.1", port: await freePort() }));

/** Replaces each of four nodes, and then ends one for good. */
async function deploy({ expect, onTestFinished }: TestContext, addresses: ServiceInstance[], platform: Platform) {
  const warnings: string[] = [];
  const warn = (details: object, message: string) => {
    if (message.includes("listed")) warnings.push(`${message} ${JSON.stringify(details)}`);
  };
  let pods = 0;
  const start = async (address: ServiceInstance) => {
    const pod = { ...address, id: `pod-${++pods}` };
    await platform.add?.(pod);
    const system = await ClusterSystem.start("orders", (settings) => {
      Object.assign(settings.node, address);
      settings.discovery = platform.discovery();
      settings.logger = { ...quietLogger, warn };
    });
    onTestFinished(() => system.shutdown());
    return { address, system, stop: () => system.shutdown().then(() => platform.remove?.(pod)) };
  };
  const replace = async (old: Awaited<ReturnType<typeof start>>) => {
    await old.stop();
    const node = await start(old.address);
    await node.system.cluster.joined();
    return node;
  };
  const first = await Promise.all(addresses.map(start));
  for (const { system } of first) await system.cluster.waitFor({ atLeast: 4 });
  const nodes = await Array.fromAsync(first, replace);
  for (const { system } of nodes) await system.cluster.waitFor({ atLeast: 4 });
  // Only time can show that no warning comes.
  await sleep(WARNS_WITHIN_MS);
  expect(warnings).toEqual([]);
  const [gone] = nodes;
  await gone?.stop();
  await sleep(WARNS_WITHIN_MS);
  const dead = expect.stringContaining(`join 127.0.0.1:${gone?.address.port} has failed`);
  expect(warnings).toEqual(platform.keepsAddresses ? [dead, dead, dead] : []);
}

async function deployWith(context: TestContext, registry: Registry, isListedByPlatform: boolean) {
  await using server = await registry.start({});
  const discovery = () => registry.create(server.options("orders", { port: server.port }));
  const byPlatform: Platform = {
    // An EndpointSlice cannot contain a loopback address, so the discovery translates the address of each pod.
    discovery: () => map(discovery(), (pod) => ({ ...pod, host: "127.0.0.1" })),
    add: (pod) => server.put("orders", [{ ...pod, host: "192.0.2.1" }]),
    remove: (pod) => server.remove("orders", [{ ...pod, host: "192.0.2.1" }]),
    keepsAddresses: false,
  };
  await deploy(context, await freeAddresses(), isListedByPlatform ? byPlatform : { discovery, keepsAddresses: false });
}

const WARNS = "a deploy causes no warning, and each member warns once of an ended node that stays listed";
const IS_QUIET = "a deploy and a scale-in cause no warning about listed addresses";

it.concurrent(`with a static list, ${WARNS}`, { timeout: TIMEOUT_MS }, async (context) => {
  const addresses = await freeAddresses();
  await deploy(context, addresses, { discovery: () => staticDiscovery(addresses), keepsAddresses: true });
});

it.concurrent(`with fixed DNS records, ${WARNS}`, { timeout: TIMEOUT_MS, skip: !dnsmasq }, async (context) => {
  const [name, addresses] = [`_cluster._tcp.${DOMAIN}`, await freeAddresses()];
  const records = addresses.map(({ port }) => `--srv-host=${name},node.${DOMAIN},${port}`);
  await using server = await DnsmasqServer.start(dnsmasq as Dnsmasq, [
    ...records,
    `--host-record=node.${DOMAIN},127.0.0.1`,
  ]);
  const discovery = () => dnsDiscovery({ name, url: `127.0.0.1:${server.port}` });
  await deploy(context, addresses, { discovery, keepsAddresses: true });
});

it.concurrent(`with Consul, ${IS_QUIET}`, { timeout: TIMEOUT_MS, skip: !consul }, async (context) => {
  if (consul) await deployWith(context, consulRegistry(consul), false);
});

it.concurrent(`with Kubernetes, ${IS_QUIET}`, { timeout: TIMEOUT_MS, skip: !kubernetes }, async (context) => {
  if (kubernetes) await deployWith(context, kubernetesRegistry(kubernetes), true);
});
