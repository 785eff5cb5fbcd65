import type { Cleanup } from "../../../harness/cleanup.ts";
import type { Host } from "../../../harness/network/namespaces.ts";
import { relay } from "../../../harness/network/relay.ts";
import { addressOf, contactsOf, PORT } from "../../../harness/network/site.ts";
import { Child } from "../../../harness/processes/child.ts";
import type { Account, RegistryServer } from "../../../harness/registries/registry.ts";
import type { Dnsmasq } from "../../../harness/servers/dns/dnsmasq.ts";

/** The number of the machine that has the registry. */
export const REGISTRY = 3;

/** The values in the options of a discovery that a user can get wrong. */
export interface Names {
  service: string;
  portName: string;
  /** Default: the right token or password. */
  token?: string;
  /** Set for a DNS name that has the addresses of both machines, and no SRV records. */
  dns?: { readonly port?: number };
}

/** A discovery for nodes on the machines 1 and 2. */
export interface Discovery {
  readonly adapter: string;
  options(names: Names): object;
  /** Makes the registry respond on its machine. */
  serve?(machine: Host, service: string, onEnd: Cleanup): Promise<void>;
}

export const STATIC: Discovery = { adapter: "static", options: () => contactsOf(2) };
export const MDNS: Discovery = { adapter: "mdns", options: ({ service }) => ({ service }) };

export function dnsSrv({ programs, env }: Dnsmasq): Discovery {
  return {
    adapter: "dns",
    options: ({ dns, service, portName }) => ({
      name: dns ? `all.${service}.test` : `_${portName}._tcp.${service}.test`,
      url: addressOf(REGISTRY),
      ...dns,
    }),
    async serve(machine, service) {
      const records = [1, 2].flatMap((number) => [
        `--srv-host=_cluster._tcp.${service}.test,node${number}.test,${PORT}`,
        `--host-record=node${number}.test,${addressOf(number)}`,
        `--host-record=all.${service}.test,${addressOf(number)}`,
      ]);
      const flags = ["--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/test/"];
      const server = new Child([programs.dnsmasq, ...flags, ...records], { ...machine.processOptions, env });
      await server.line((line) => line.includes("started"));
    },
  };
}

/** @param account has to have the rights for all services, because concurrent tests share the server */
export function onServer(
  adapter: string,
  server: RegistryServer,
  account: Account = server.accounts().full,
): Discovery {
  const { port } = server;
  const isKubernetes = adapter === "kubernetes";
  return {
    adapter,
    options: ({ service, portName, token = account.secret }) => ({
      ...server.options(service, { host: addressOf(REGISTRY), port, account: { ...account, secret: token } }),
      ...(isKubernetes && { portName }),
    }),
    async serve(machine, service, onEnd) {
      const pods = [1, 2].map((number) => ({ id: `pod-${number}`, host: addressOf(number), port: PORT }));
      if (isKubernetes) await server.put(service, pods);
      await relay(machine, port, onEnd);
    },
  };
}
