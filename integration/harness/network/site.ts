import type { Cleanup } from "../cleanup.ts";
import { run, which } from "../servers/run.ts";
import { Ethernet, findNamespaces, type Host, type Namespaces } from "./namespaces.ts";

/** The default port of a node. */
export const PORT = 7337;

/** Numbers of machines, starting with 1. */
export type Side = readonly number[];

/** @throws Error if network namespaces or nftables are not available, with the reason */
export async function findFaultyNetworks(): Promise<Namespaces> {
  const namespaces = await findNamespaces();
  if (which("nft") === undefined) throw new Error("The program nft is missing. Install the package nftables.");
  await run(["unshare", "--net", "nft", commandsFor(["ip saddr 10.1.0.1 drop"])]);
  return namespaces;
}

/** Machines on one network, with numbers from 1, and faults between them. */
export class Site {
  readonly machines: Host[] = [];

  static async create(size: number, onEnd: Cleanup): Promise<Site> {
    const site = new Site();
    const network = await Ethernet.create(onEnd);
    for (let number = 1; number <= size; number++) site.machines.push(await network.addHost(`${addressOf(number)}/24`));
    return site;
  }

  machine(number: number): Host {
    return this.machines[number - 1] as Host;
  }

  /** Partitions the network into these sides. */
  async cut(...sides: readonly Side[]): Promise<void> {
    await Promise.all(
      sides.flatMap((side) => side.map((one) => this.deafen(one, sides.filter((other) => other !== side).flat()))),
    );
  }

  /** Drops all packets from other machines to one. Its own packets still arrive. */
  async deafen(one: number, from: Side): Promise<void> {
    await filter(
      this.machine(one),
      from.map((other) => `ip saddr ${addressOf(other)} drop`),
    );
  }

  /** Makes the firewall of one machine reject the connections of another, as if no process listened. */
  async refuse(one: number, from: number): Promise<void> {
    await filter(this.machine(one), [`ip saddr ${addressOf(from)} tcp dport ${PORT} reject with tcp reset`]);
  }

  /** Removes all faults. */
  async heal(): Promise<void> {
    await Promise.all(this.machines.map((machine) => filter(machine, [])));
  }
}

/** Replaces the firewall rules for incoming packets of a machine. */
export async function filter(machine: Host, rules: readonly string[]): Promise<void> {
  await run([...machine.prefix, "nft", commandsFor(rules)]);
}

function commandsFor(rules: readonly string[]): string {
  const chain = "add chain inet faults in { type filter hook input priority 0; }";
  const added = rules.map((rule) => `add rule inet faults in ${rule}`);
  return ["flush ruleset", "add table inet faults", chain, ...added].join("; ");
}

export function addressOf(number: number): string {
  return `10.1.0.${number}`;
}

/** `host:port` of the node on a machine. */
export function nodeAt(number: number): string {
  return `${addressOf(number)}:${PORT}`;
}

/** The nodes on the first `count` machines. */
export function contactsOf(count: number): string[] {
  return Array.from({ length: count }, (_, index) => nodeAt(index + 1));
}
