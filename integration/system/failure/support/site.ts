import { Ethernet, findNamespaces, Host, type Namespaces } from "../../../adapters/mdns/support/namespaces.ts";
import { run, which } from "../../../harness/servers/run.ts";
import { allSeeAll } from "./cluster.ts";
import { Member, type OnTestFinished } from "./member.ts";
import type { Setup } from "./setup.ts";

const PORT = 7337;

/** Numbers of machines, starting with 1. */
export type Side = readonly number[];

/** @throws Error if network namespaces or nftables are not available, with the reason */
export async function findFaultyNetworks(): Promise<Namespaces> {
  const namespaces = await findNamespaces();
  if (which("nft") === undefined) throw new Error("The program nft is missing. Install the package nftables.");
  const machine = await Host.create();
  try {
    await filter(machine, ["ip saddr 10.1.0.1 drop"]);
  } finally {
    await machine[Symbol.asyncDispose]();
  }
  return namespaces;
}

/** Machines on one network, with a process on each, and faults between them. */
export class Site {
  readonly #machines: Host[] = [];
  readonly #onTestFinished: OnTestFinished;

  private constructor(onTestFinished: OnTestFinished) {
    this.#onTestFinished = onTestFinished;
  }

  /** Everything is removed after the test. */
  static async create(size: number, onTestFinished: (end: () => Promise<void>) => void): Promise<Site> {
    const site = new Site(onTestFinished as OnTestFinished);
    const network = await Ethernet.create();
    onTestFinished(() => network[Symbol.asyncDispose]());
    for (let number = 1; number <= size; number++) {
      const machine = await Host.create();
      onTestFinished(() => machine[Symbol.asyncDispose]());
      await machine.attach(network, `${addressOf(number)}/24`);
      site.#machines.push(machine);
    }
    return site;
  }

  machine(number: number): Host {
    return this.#machines[number - 1] as Host;
  }

  /** The command that runs a program on a machine. */
  prefixOf(number: number): readonly string[] {
    return this.machine(number).prefix;
  }

  /** Starts a process on each machine. They form one cluster, in which 1 is the oldest member. */
  async startMembers(setup: Partial<Setup> = {}): Promise<Member[]> {
    const contacts = this.#machines.map((_, index) => `${addressOf(index + 1)}:${PORT}`);
    const members = await Promise.all(
      this.#machines.map((machine, index) => {
        const itself = { host: addressOf(index + 1), port: PORT, contacts, formationOf: contacts.length };
        const options = { onTestFinished: this.#onTestFinished, prefix: machine.prefix };
        return Member.start({ ...itself, ...setup }, options);
      }),
    );
    await allSeeAll(members);
    return members;
  }

  /** Partitions the network into these sides. */
  async cut(...sides: readonly Side[]): Promise<void> {
    await Promise.all(
      sides.flatMap((side) => side.map((one) => this.deafen(one, sides.filter((other) => other !== side).flat()))),
    );
  }

  /** Drops all packets from other machines to one. Its own packets still arrive. */
  async deafen(one: number, from: Side): Promise<void> {
    await this.#filter(
      one,
      from.map((other) => `ip saddr ${addressOf(other)} drop`),
    );
  }

  /** Makes the firewall of one machine reject the connections of another, as if no process listened. */
  async refuse(one: number, from: number): Promise<void> {
    await this.#filter(one, [`ip saddr ${addressOf(from)} tcp dport ${PORT} reject with tcp reset`]);
  }

  /** Removes all faults. */
  async heal(): Promise<void> {
    await Promise.all(this.#machines.map((machine) => filter(machine, [])));
  }

  #filter(number: number, rules: readonly string[]): Promise<void> {
    return filter(this.#machines[number - 1] as Host, rules);
  }
}

/** Replaces the firewall rules for incoming packets of a machine. */
export async function filter(machine: Host, rules: readonly string[]): Promise<void> {
  const chain = "add chain inet faults in { type filter hook input priority 0; }";
  const commands = [
    "flush ruleset",
    "add table inet faults",
    chain,
    ...rules.map((rule) => `add rule inet faults in ${rule}`),
  ];
  await run([...machine.prefix, "nft", commands.join("; ")]);
}

export function addressOf(number: number): string {
  return `10.1.0.${number}`;
}
