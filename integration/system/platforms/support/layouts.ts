/** The networks of the platforms, as their documents describe them. Each page names those. */

import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { AddressRule } from "@rollcall/cluster";
import type { Answer } from "dns-packet";
import type { Host } from "../../../harness/network/namespaces.ts";
import { run } from "../../../harness/servers/run.ts";
import type { Place } from "./place.ts";

/** One instance of the program. */
export interface Instance {
  readonly host: Host;
  /** What it has to advertise. */
  readonly address: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Lines of its `/etc/hosts`. */
  readonly hosts?: readonly string[];
  /** What DNS has for it while it is listed. */
  readonly records?: readonly Answer[];
  /** What the platform does once the process runs. */
  readonly started?: () => void;
}

export interface Layout {
  readonly name: string;
  /** The name of a guide. If the guide has several platforms, the headings of the section and subsection follow, each after a `#`. */
  readonly page: string;
  /** A text that only this layout's example on the page has. */
  readonly marker?: string;
  /** The rules that may decide, depending on which instance is first. */
  readonly rules: readonly AddressRule[];
  /** Whether only instances that pass the health check are listed. */
  readonly listsHealthy?: true;
  /** Finds the seconds until SIGKILL in the page's configuration. */
  readonly grace: RegExp;
  /** Runs the page's setup with a backend, whose database has this address on this network. */
  readonly database?: { readonly network: string; readonly address: string };
  /** The search domain. */
  readonly search?: string;
  /** Creates the instance with a number from 1. */
  instance(place: Place, n: number): Promise<Instance>;
}

const a = (name: string, data: string, ttl: number): Answer => ({ name, type: "A", data, ttl });
/** The TTL of Docker's embedded DNS (`respTTL` in libnetwork/resolver.go). */
const DOCKER_TTL = 600;

/** A container on a bridge of its own machine, which maps a port. All such containers have the same address. */
async function behindMapping(place: Place, machineAddress: string, hostPort: number): Promise<Host> {
  const bridge = `bridge of ${machineAddress}`;
  const machine = await place.host({ vpc: `${machineAddress}/24`, [bridge]: "172.17.0.1/16" });
  const rules = [
    "add table ip nat",
    "add chain ip nat in { type nat hook prerouting priority -100; }",
    `add rule ip nat in ip daddr ${machineAddress} tcp dport ${hostPort} dnat to 172.17.0.2:7337`,
    "add chain ip nat out { type nat hook postrouting priority 100; }",
    "add rule ip nat out ip saddr 172.17.0.0/16 masquerade",
  ];
  await run([...machine.prefix, "nft", rules.join("; ")]);
  await run([...machine.prefix, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
  return await place.host({ [bridge]: "172.17.0.2/16" }, "172.17.0.1");
}

const WITHOUT_BACKEND: readonly Layout[] = [
  {
    name: "Docker Compose",
    page: "containers#Docker#Compose",
    rules: ["listed"],
    grace: /stop_grace_period: (\d+)s/,
    async instance(place, n) {
      // The first network, with the default route, is one that does not connect the replicas.
      const host = await place.host({ [`front ${n}`]: "172.19.0.2/16", back: `172.20.0.${n + 1}/16` }, "172.19.0.1");
      return { host, address: `172.20.0.${n + 1}:7337`, records: [a("orders", `172.20.0.${n + 1}`, DOCKER_TTL)] };
    },
  },
  {
    name: "Docker Swarm",
    page: "containers#Docker#Swarm",
    rules: ["listed", "route"],
    listsHealthy: true,
    grace: /stop_grace_period: (\d+)s/,
    async instance(place, n) {
      const own = `10.0.9.${n + 2}`;
      const networks = { [`ingress ${n}`]: `10.0.0.${n + 4}/24`, overlay: `${own}/24`, [`gw ${n}`]: "172.18.0.3/16" };
      const host = await place.host(networks, "172.18.0.1");
      await host.ip("address", "add", "10.0.9.2/32", "dev", "lo");
      return { host, address: `${own}:7337`, records: [a("tasks.orders", own, DOCKER_TTL)] };
    },
  },
  {
    name: "ECS with awsvpc",
    page: "containers#Amazon ECS",
    marker: 'type: "A"',
    rules: ["listed", "route", "only"],
    listsHealthy: true,
    grace: /"stopTimeout": (\d+)/,
    async instance(place, n) {
      const own = `10.0.1.${n + 10}`;
      const host = await place.host({ [`metadata ${n}`]: "169.254.172.2/22", vpc: `${own}/24` }, "10.0.1.1");
      return { host, address: `${own}:7337`, records: [a("orders.shop.local", own, 5)] };
    },
  },
  {
    name: "ECS with bridge",
    page: "containers#Amazon ECS",
    marker: "ECS_CONTAINER_METADATA_FILE",
    rules: ["discovery"],
    listsHealthy: true,
    grace: /"stopTimeout": (\d+)/,
    async instance(place, n) {
      const [own, port, target] = [`10.0.1.${n + 10}`, 32_768 + n, `task-${n}.orders.shop.local`];
      const file = join(place.folder, `metadata-${n}.json`);
      writeFileSync(file, JSON.stringify({ MetadataFileStatus: "INITIAL", HostPrivateIPv4Address: own }));
      const PortMappings = [8080, 7337].map((to) => ({ ContainerPort: to, HostPort: to === 7337 ? port : 40_000 }));
      const complete = { MetadataFileStatus: "READY", HostPrivateIPv4Address: own, PortMappings };
      return {
        host: await behindMapping(place, own, port),
        address: `${own}:${port}`,
        env: { ECS_CONTAINER_METADATA_FILE: file },
        records: [{ name: "orders.shop.local", type: "SRV", ttl: 5, data: { target, port } }, a(target, own, 5)],
        started: () => writeFileSync(file, JSON.stringify(complete)),
      };
    },
  },
  {
    name: "Fly.io",
    page: "containers#Hosted platforms#Fly.io",
    rules: ["environment"],
    grace: /kill_timeout = (\d+)/,
    async instance(place, n) {
      const own = `fdaa:0:1:a7b:${n}:1:2:2`;
      // One interface has the private address, a public one, and IPv4 that leads to no other machine.
      const host = await place.host({ private: `${own}/48` });
      for (const other of [`172.19.${n}.2/29`, `172.19.${n}.3/29`, `2001:db8:${n}::1/127`])
        await host.ip("address", "add", other, "dev", "net0");
      const records: Answer[] = [{ name: "orders.internal", type: "AAAA", data: own, ttl: 5 }];
      return { host, address: `[${own}]:7337`, env: { FLY_APP_NAME: "orders", FLY_PRIVATE_IP: own }, records };
    },
  },
  {
    name: "Railway",
    page: "containers#Hosted platforms#Railway",
    rules: ["route"],
    grace: /drainingSeconds: (\d+)/,
    async instance(place, n) {
      if (n === 1) await place.redis(await place.host({ private: "fd12:1:2::6379/64" }));
      const own = `fd12:1:2::${n}`;
      return {
        host: await place.host({ [`public ${n}`]: `10.250.10.${n + 1}/22`, private: `${own}/64` }, "10.250.8.1"),
        address: `[${own}]:7337`,
        env: { PORT: "3000", REDIS_URL: "redis://redis.railway.internal:6379" },
        records: [{ name: "redis.railway.internal", type: "AAAA", data: "fd12:1:2::6379", ttl: 10 }],
      };
    },
  },
  {
    name: "Render",
    page: "containers#Hosted platforms#Render",
    rules: ["listed", "route", "only"],
    listsHealthy: true,
    grace: /maxShutdownDelaySeconds: (\d+)/,
    search: "own-team.svc.cluster.local",
    async instance(place, n) {
      const own = `10.201.${n}.7`;
      return {
        host: await place.host({ private: `${own}/16` }, "10.201.0.1"),
        address: `${own}:7337`,
        env: { PORT: "10000", RENDER_DISCOVERY_SERVICE: "orders-discovery" },
        records: [a("orders-discovery.own-team.svc.cluster.local", own, 5)],
      };
    },
  },
  {
    name: "Nomad",
    page: "containers#Nomad",
    rules: ["discovery"],
    grace: /kill_timeout = "(\d+)s"/,
    async instance(place, n) {
      const addressOf = (each: number) => `10.0.1.${each + 10}:${20_000 + each}`;
      const [own, port] = [`10.0.1.${n + 10}`, 20_000 + n];
      // Nomad replaces the file of a template by renaming.
      const render = (listed: readonly number[]) => {
        const lines = listed.map((each) => addressOf(each).replace(":", " "));
        writeFileSync(join(place.folder, "next"), ["# The nodes of orders", ...lines, ""].join("\n"));
        renameSync(join(place.folder, "next"), join(place.folder, "nodes"));
      };
      render([]);
      return {
        host: await behindMapping(place, own, port),
        address: addressOf(n),
        env: { NOMAD_TASK_DIR: place.folder, NOMAD_IP_cluster: own, NOMAD_HOST_PORT_cluster: String(port) },
        started: () => render([1, 2, 3]),
      };
    },
  },
  {
    name: "machines with several networks",
    page: "machines",
    rules: ["route"],
    grace: /TimeoutStopSec=(\d+)/,
    async instance(place, n) {
      const networks = { internet: `203.0.113.${n + 1}/24`, lan: `10.0.0.${n}/24`, [`docker ${n}`]: "172.17.0.1/16" };
      const hosts = [1, 2, 3].map((each) => `${each === n ? "127.0.1.1" : `10.0.0.${each}`} orders-${each}`);
      return { host: await place.host(networks, "203.0.113.1"), address: `10.0.0.${n}:7337`, hosts };
    },
  },
];

function withBackend(name: string, network: string, address: string, rules: Layout["rules"]): Layout {
  const layout = WITHOUT_BACKEND.find((each) => each.name === name) as Layout;
  return { ...layout, name: `PostgreSQL and ${name}`, database: { network, address }, rules };
}

/** The pages that add settings to the program with a backend. Each needs a database server of its own. */
const WITH_BACKEND = [
  withBackend("Docker Swarm", "overlay", "10.0.9.200/24", ["route", "only"]),
  withBackend("Nomad", "vpc", "10.0.1.200/24", ["setting"]),
  withBackend("machines with several networks", "lan", "10.0.0.200/24", ["route", "only"]),
];

export const LAYOUTS: readonly Layout[] = [
  ...WITHOUT_BACKEND,
  withBackend("ECS with awsvpc", "vpc", "10.0.1.200/24", ["route", "only"]),
  ...WITH_BACKEND,
];
