import { filter, PORT } from "../../../harness/network/site.ts";
import { type Deployment, type Plan, SECRET } from "./deployment.ts";

export const WRONG_SECRET = "6f1c0b52-93de-4a77-8c15-2be04d9a7f31";

export interface Mistake {
  readonly name: string;
  /** The adapters to which the mistake applies. Default: all. */
  readonly adapters?: readonly string[];
  /** Whether only the second node has the mistake. Otherwise both have it. */
  readonly isOnOneNode?: boolean;
  /** Whether the nodes keep running while the mistake is corrected. */
  readonly needsNoRestart?: boolean;
  make(plan: Plan, deployment: Deployment): unknown;
  /** The first warning of each node with the mistake has the cause, or what the node saw, and the advice. */
  readonly cause: RegExp;
  readonly advice: RegExp;
  /** Does what `advice` says, and nothing else. */
  follow(plan: Plan, deployment: Deployment): unknown;
}

const REGISTRIES = ["consul", "etcd", "kubernetes", "nats"];

const BEHIND_BRIDGE = {
  adapters: ["static", "dns", "consul", "etcd", "nats"],
  advice: /bridged containers.* host to the address of the container's machine.*bindHost = "0.0.0.0"/,
  follow: (plan: Plan) => Object.assign(plan.node, { host: plan.address, bindHost: "0.0.0.0" }),
};

const CLOSED_PORT = {
  needsNoRestart: true,
  advice: /open their TCP ports? in the firewall/,
  follow: ({ machine }: Plan) => filter(machine, []),
};

const WRONG_SERVICE: Mistake = {
  name: "a wrong service",
  make: (plan) => Object.assign(plan, { service: "odrers" }),
  cause: /odrers/,
  advice: /check the name/i,
  follow: (plan, { service }) => Object.assign(plan, { service }),
};

export const MISTAKES: readonly Mistake[] = [
  {
    name: "a forgotten host",
    make: (plan) => Object.assign(plan, { node: {}, secret: undefined }),
    cause: /127\.0\.0\.1 is a loopback address/,
    advice: /set settings\.node\.host = "auto", with the same settings\.secret/,
    follow: (plan) => Object.assign(plan, { node: { host: "auto" }, secret: SECRET }),
  },
  {
    name: "a forgotten host on one node",
    isOnOneNode: true,
    make: (plan) => delete plan.node.host,
    cause: /127\.0\.0\.1 is a loopback address/,
    advice: /set settings\.node\.host = "auto"/,
    follow: (plan) => Object.assign(plan.node, { host: "auto" }),
  },
  {
    ...BEHIND_BRIDGE,
    name: "bridged containers with the same address",
    make: (plan, deployment) => deployment.putInContainer(plan, "172.17.0.2"),
    cause: /SAME_ADDRESS|same address/,
  },
  {
    ...BEHIND_BRIDGE,
    name: "bridged containers with different addresses",
    make: (plan, deployment) => deployment.putInContainer(plan, `172.17.0.${2 + deployment.plans.indexOf(plan)}`),
    cause: /(No response from|Cannot connect to) 172\.17\.0\.[23]:7337/,
  },
  {
    name: "bridged containers without multicast",
    adapters: ["mdns"],
    make: (plan, deployment) => deployment.putInContainer(plan, "172.17.0.2"),
    cause: /lists only this node/,
    advice: /give containers the network of their machine/,
    async follow(plan) {
      delete plan.container;
      // Removes the port mapping.
      await filter(plan.machine, []);
    },
  },
  {
    ...CLOSED_PORT,
    name: "a firewall that drops packets",
    make: ({ machine }) => filter(machine, [`iifname net0 tcp dport ${PORT} drop`]),
    cause: /No response from \S+:7337/,
  },
  {
    ...CLOSED_PORT,
    name: "a firewall that rejects connections",
    make: ({ machine }) => filter(machine, [`iifname net0 tcp dport ${PORT} reject with tcp reset`]),
    cause: /Cannot connect to \S+:7337.*ECONNREFUSED/,
  },
  {
    ...CLOSED_PORT,
    name: "a firewall that drops multicast",
    adapters: ["mdns"],
    make: ({ machine }) => filter(machine, ["iifname net0 udp dport 5353 drop"]),
    cause: /lists (only this node|no endpoints)/,
    advice: /open UDP port 5353.*restart the nodes/,
    needsNoRestart: false,
  },
  {
    name: "a registry that is down",
    adapters: ["dns", ...REGISTRIES],
    needsNoRestart: true,
    make: (_, deployment) => Object.assign(deployment, { isRegistryUp: false }),
    cause: /10\.1\.0\.3.*refused/i,
    advice: /\b(start|runs?|running)\b/,
    follow: (_, deployment) => deployment.serveRegistry(),
  },
  { ...WRONG_SERVICE, adapters: ["mdns", "consul", "etcd", "nats"], isOnOneNode: true },
  // Here the platform lists both nodes, so one node with the right name would form the cluster.
  { ...WRONG_SERVICE, adapters: ["dns", "kubernetes"] },
  {
    name: "a wrong port name",
    adapters: ["dns", "kubernetes"],
    make: (plan) => Object.assign(plan, { portName: "clutser" }),
    cause: /clutser/,
    advice: /check the name|portName/i,
    follow: (plan) => Object.assign(plan, { portName: "cluster" }),
  },
  {
    name: "a forgotten port for a name with only addresses",
    adapters: ["dns"],
    make: (plan) => Object.assign(plan, { dns: {} }),
    cause: /for the SRV records of all\.\S+, because the option port is not set/,
    advice: /option port/,
    follow: (plan) => Object.assign(plan, { dns: { port: PORT } }),
  },
  {
    name: "the port of another server in the listing",
    adapters: ["dns"],
    make: (plan) => Object.assign(plan, { dns: { port: 8080 } }),
    cause: /This node is \S+:7337\..*Listed: \S+:8080/,
    advice: /No listed address has led to this node/,
    follow: (plan) => Object.assign(plan, { dns: { port: PORT } }),
  },
  {
    name: "a wrong token",
    adapters: REGISTRIES,
    make: (plan) => Object.assign(plan, { token: WRONG_SECRET }),
    cause: /UNAUTHENTICATED/,
    advice: /\b(token|auth|credentials|password)\b/,
    follow: (plan) => delete plan.token,
  },
  {
    name: "a wrong secret",
    isOnOneNode: true,
    make: (plan) => Object.assign(plan, { secret: WRONG_SECRET }),
    cause: /no secret in common/,
    advice: /settings\.secret/,
    follow: (plan) => Object.assign(plan, { secret: SECRET }),
  },
  {
    name: "a wrong system name",
    isOnOneNode: true,
    make: (plan) => Object.assign(plan, { system: "odrers" }),
    cause: /WRONG_SYSTEM/,
    advice: /same name to ClusterSystem\.start/,
    follow: (plan) => Object.assign(plan, { system: "orders" }),
  },
];
