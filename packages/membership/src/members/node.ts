import { type Endpoint, formatEndpoint } from "@rollcall/core";
import { canonicalHost, isHost, isPort, parseEndpoint } from "@rollcall/core/internal";
import { ClusterError } from "../cluster-error.js";

/** The address with its host in canonical form. A listing or a program can spell a host in another way. */
export let addressKey: (endpoint: Endpoint) => string;

/** An address in a system, independent of the process that answers there. */
export class Node implements Endpoint {
  constructor(system: string, host: string, port: number) {
    const shown = JSON.stringify;
    check(
      isSystemName(system),
      () => `${shown(system)} is not a system name: use 1 to 64 letters, digits, dots, dashes and underscores`,
    );
    check(typeof host === "string" && isHost(host), () => `${shown(host)} is neither a host name nor an IP address`);
    check(isPort(port), () => `${String(port)} is not a port: use a whole number from 1 to 65535`);
    this.system = system;
    this.host = host;
    this.port = port;
    this.address = formatEndpoint(this);
    const canonical = canonicalHost(host);
    this.#addressKey = canonical === host ? this.address : formatEndpoint({ host: canonical, port });
  }

  readonly system: string;
  /** Host name or IP address, as the node advertises it; IPv6 without brackets. */
  readonly host: string;
  readonly port: number;
  /** `host:port`, with brackets around IPv6. */
  readonly address: string;
  readonly #addressKey: string;

  static {
    addressKey = (endpoint) =>
      #addressKey in endpoint
        ? endpoint.#addressKey
        : formatEndpoint({ host: canonicalHost(endpoint.host), port: endpoint.port });
  }

  /**
   * Reads `system@host:port`, or `host:port` when `system` is given.
   *
   * @throws DiscoveryError `INVALID_ENDPOINT` or ClusterError `INVALID_SETTING`, with the offending text
   */
  static parse(text: string, system?: string): Node {
    const at = text.lastIndexOf("@");
    const name = at < 0 ? system : text.slice(0, at);
    if (name === undefined) {
      throw new ClusterError("INVALID_SETTING", `${JSON.stringify(text)} names no system: write system@host:port.`);
    }
    const { host, port } = parseEndpoint(text.slice(at + 1));
    return new Node(name, host, port);
  }

  /** `system@host:port` */
  toString(): string {
    return `${this.system}@${this.address}`;
  }
}

/** One incarnation of a {@link Node}. After a restart, the same address is another `UniqueNode`. */
export class UniqueNode extends Node {
  constructor(system: string, host: string, port: number, id: string) {
    super(system, host, port);
    check(isNodeId(id), () => `${JSON.stringify(id)} is not a node id: use 16 hexadecimal digits`);
    this.id = id;
    this.#hostKey = hostKey(host);
  }

  /** 64 random bits as 16 hexadecimal digits. */
  readonly id: string;
  readonly #hostKey: string;

  /** See {@link compareNodes}. */
  static compare(a: UniqueNode, b: UniqueNode): number {
    const first = UniqueNode.#keyOf(a);
    const second = UniqueNode.#keyOf(b);
    if (first !== second) return first < second ? -1 : 1;
    if (a.port !== b.port) return a.port - b.port;
    return a.id === b.id ? 0 : a.id < b.id ? -1 : 1;
  }

  /** Nodes from another copy of this package lack the private field. */
  static #keyOf(node: Endpoint): string {
    return #hostKey in node ? node.#hostKey : hostKey(node.host);
  }

  /**
   * Returns the existing node with these values, or a new one. Messages name the same few nodes repeatedly. In a test
   * with a thousand systems in one process, each system would otherwise hold its own copy of all the others.
   */
  static of(system: string, host: string, port: number, id: string): UniqueNode {
    const known = made.get(id)?.deref();
    if (known !== undefined && known.host === host && known.port === port && known.system === system) return known;
    const node = new UniqueNode(system, host, port, id);
    made.set(id, new WeakRef(node));
    forgotten.register(node, id);
    return node;
  }

  /** `system@host:port#id` */
  override toString(): string {
    return `${super.toString()}#${this.id}`;
  }
}

const made = new Map<string, WeakRef<UniqueNode>>();
const forgotten = new FinalizationRegistry((id: string) => {
  // The same id may have a new node by now.
  if (made.get(id)?.deref() === undefined) made.delete(id);
});

/** Whether a value is a `UniqueNode`, from any copy of this package. */
export function isUniqueNode(value: object): value is UniqueNode {
  const { id, system } = value as Partial<UniqueNode>;
  return isSystemName(system) && isNodeId(id);
}

export function isSystemName(text: unknown): text is string {
  return typeof text === "string" && /^[\w.-]{1,64}$/.test(text);
}

function isNodeId(text: unknown): text is string {
  return typeof text === "string" && /^[0-9a-f]{16}$/.test(text);
}

/** The same on every node: by host (IPv4 addresses by number, others by code unit), then port, then id. */
export function compareNodes(a: UniqueNode, b: UniqueNode): number {
  return UniqueNode.compare(a, b);
}

function check(holds: boolean, message: () => string): void {
  if (!holds) throw new ClusterError("INVALID_SETTING", `${message()}.`);
}

const IPV4 = /^(\d+)\.(\d+)\.(\d+)\.(\d+)$/;

/** A text that sorts in the order of {@link compareNodes}. */
function hostKey(host: string): string {
  const octets = IPV4.exec(host);
  return octets === null ? host : String.fromCharCode(...octets.slice(1).map(Number));
}
