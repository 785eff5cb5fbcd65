import { randomBytes } from "node:crypto";
import type { Cleanup } from "../cleanup.ts";
import type { ChildOptions } from "../processes/child.ts";
import { run, which } from "../servers/run.ts";

/** The version of the program that creates network namespaces. */
export interface Namespaces {
  readonly description: string;
}

/** @throws Error if network namespaces are not available, with the reason */
export async function findNamespaces(): Promise<Namespaces> {
  if (process.platform !== "linux") throw new Error("Network namespaces need Linux");
  if (which("ip") === undefined) throw new Error("The program ip is missing. Install the package iproute2");
  const name = nextName("probe");
  await run(["ip", "netns", "add", name]).catch((cause) => {
    throw new Error(`Network namespaces need root: ${(cause as Error).message}`, { cause });
  });
  await run(["ip", "netns", "delete", name]);
  return { description: (await run(["ip", "-V"])).trim() };
}

/** Random, because the namespaces of a killed run remain, and a later run can get the same process ID. */
function nextName(kind: string): string {
  return `rc-${kind}-${randomBytes(4).toString("hex")}`;
}

/** Creates a namespace that is deleted at the end. @returns its name */
async function addNamespace(kind: string, onEnd: Cleanup): Promise<string> {
  const name = nextName(kind);
  await run(["ip", "netns", "add", name]);
  onEnd(async () => void (await run(["ip", "netns", "delete", name])));
  return name;
}

/** A machine in its own network namespace. */
export class Host {
  readonly name: string;
  /** The command that runs a program on this machine. */
  readonly prefix: readonly [string, ...string[]];
  readonly #onEnd: Cleanup;
  #attached = 0;

  private constructor(name: string, onEnd: Cleanup) {
    this.name = name;
    this.prefix = ["ip", "netns", "exec", name];
    this.#onEnd = onEnd;
  }

  /** A machine without a network. */
  static async create(onEnd: Cleanup): Promise<Host> {
    const host = new Host(await addNamespace("host", onEnd), onEnd);
    // Disable duplicate address detection, which delays the use of link-local addresses.
    await run([...host.prefix, "sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/default/accept_dad"]);
    await host.ip("link", "set", "lo", "up");
    return host;
  }

  /** The options of a process that runs on this machine, and is killed before the machine is removed. */
  get processOptions(): ChildOptions {
    return { prefix: this.prefix, onEnd: this.#onEnd };
  }

  ip(...args: string[]): Promise<string> {
    return run(["ip", "-n", this.name, ...args]);
  }

  /**
   * Connects the machine to a network.
   *
   * @param address such as 10.1.0.1/24. Default: only an IPv6 link-local address
   * @returns the name of the interface
   */
  async attach(network: Ethernet, address?: string): Promise<string> {
    const name = `net${this.#attached++}`;
    await network.connect(this, name);
    await this.#bringUp(name, address);
    return name;
  }

  /** Deletes an interface and creates it again with the same name, hardware address and address. */
  async replace(network: Ethernet, name: string, address: string): Promise<void> {
    const [link] = JSON.parse(await this.ip("-json", "link", "show", name));
    await this.ip("link", "delete", name);
    await network.connect(this, name, ["address", link.address]);
    await this.#bringUp(name, address);
  }

  async #bringUp(name: string, address?: string): Promise<void> {
    if (address !== undefined) await this.ip("address", "add", address, "dev", name);
    await this.ip("link", "set", name, "up");
  }
}

/** A network of machines: a bridge in its own namespace. */
export class Ethernet {
  readonly #name: string;
  readonly #onEnd: Cleanup;
  #ports = 0;

  private constructor(name: string, onEnd: Cleanup) {
    this.#name = name;
    this.#onEnd = onEnd;
  }

  static async create(onEnd: Cleanup): Promise<Ethernet> {
    const network = new Ethernet(await addNamespace("net", onEnd), onEnd);
    await network.#ip("link", "add", "bridge", "type", "bridge", "mcast_snooping", "0");
    await network.#ip("link", "set", "bridge", "up");
    return network;
  }

  /** Creates a machine on this network. @param address see {@link Host.attach} */
  async addHost(address?: string): Promise<Host> {
    const host = await Host.create(this.#onEnd);
    await host.attach(this, address);
    return host;
  }

  /** @param properties of the interface, in the format of `ip link add` */
  async connect(host: Host, interfaceName: string, properties: readonly string[] = []): Promise<void> {
    const port = `port${this.#ports++}`;
    const link = ["link", "add", interfaceName, ...properties];
    await host.ip(...link, "type", "veth", "peer", "name", port, "netns", this.#name);
    await this.#ip("link", "set", port, "master", "bridge", "up");
  }

  #ip(...args: string[]): Promise<string> {
    return run(["ip", "-n", this.#name, ...args]);
  }
}
