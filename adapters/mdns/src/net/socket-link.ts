import { createSocket, type Socket } from "node:dgram";
import makeMdns, { type MulticastDNS } from "multicast-dns";
import type { Message, Peer } from "../dns/message.js";
import { type DecodedPacket, fromPacket, toPacket } from "../dns/wire.js";
import { type LinkSpec, subnetTest } from "./interfaces.js";
import type { Link } from "./network.js";

const GROUPS = Object.freeze({ IPv4: "224.0.0.251", IPv6: "ff02::fb" });
/** Lets receivers detect packets that crossed a router (RFC 6762 section 11). */
const TTL = 255;

export interface SocketLinkListener {
  received(message: Message, from: Peer): void;
  /** The socket has become unusable. */
  failed(error: Error): void;
}

/**
 * A socket for one interface and address family; `multicast-dns` encodes and decodes the packets. It is bound to the
 * wildcard address, because a socket on the interface's address receives no multicast.
 */
export class SocketLink implements Link {
  readonly port: number;
  readonly #listener: SocketLinkListener;
  readonly #socket: Socket;
  readonly #mdns: MulticastDNS;
  /** Rejects with the system's error if the socket cannot be bound or join the group. Also resolves on close. */
  readonly opened: Promise<void>;
  #giveUp: () => void = () => {};
  readonly #sending = new Set<Promise<void>>();
  #spec: LinkSpec;
  #isLocal: (address: string) => boolean;
  #closing: Promise<void> | undefined;

  constructor(spec: LinkSpec, port: number, listener: SocketLinkListener) {
    this.#spec = spec;
    this.#isLocal = subnetTest(spec.subnets);
    this.port = port;
    this.#listener = listener;
    const type = spec.family === "IPv4" ? "udp4" : "udp6";
    this.#socket = createSocket({ type, reuseAddr: true, ipv6Only: type === "udp6" });
    this.#mdns = makeMdns({
      socket: this.#socket,
      type,
      port,
      ip: GROUPS[spec.family],
      interface: spec.multicastInterface,
      bind: false,
      multicast: false,
    } as Parameters<typeof makeMdns>[0]);
    this.#mdns.on("packet", (packet: DecodedPacket, from: Peer) => this.#received(packet, from));
    // Socket errors are handled in `#open`. Packets that cannot be decoded are ignored.
    for (const event of ["error", "warning"]) this.#mdns.on(event, () => {});
    this.opened = this.#open();
  }

  get key() {
    return this.#spec.key;
  }
  get zone() {
    return this.#spec.zone;
  }
  get isLoopback() {
    return this.#spec.isLoopback;
  }
  get addresses() {
    return this.#spec.addresses;
  }
  get spec(): LinkSpec {
    return this.#spec;
  }

  /** Updates the addresses of the interface. */
  update(spec: LinkSpec): void {
    this.#spec = spec;
    this.#isLocal = subnetTest(spec.subnets);
  }

  isLocal(address: string): boolean {
    return this.#isLocal(address);
  }

  /**
   * Whether the interface was replaced since the link was opened. The group membership is then lost without an error,
   * even if name and addresses are the same. Call this only for an open link. It returns true once, because it joins
   * again.
   */
  hasLostGroup(): boolean {
    const { family, multicastInterface } = this.#spec;
    try {
      this.#socket.addMembership(GROUPS[family], multicastInterface);
      return true;
    } catch {
      return false; // A member is refused with EADDRINUSE, on Windows with EADDRNOTAVAIL.
    }
  }

  send(message: Message, to?: Peer): Promise<void> {
    if (this.#closing !== undefined) return Promise.resolve();
    const sending = new Promise<void>((resolve) => {
      const done = (error?: Error | null) => {
        // An unreachable client is not a fault of the link, and a full buffer only loses one packet.
        const matters = error && to === undefined && (error as NodeJS.ErrnoException).code !== "ENOBUFS";
        if (matters && !this.#closing) this.#listener.failed(error);
        resolve();
      };
      const packet = toPacket(message) as never;
      // `to` is omitted and not undefined, because the library checks the number of arguments.
      const where = to ? [{ address: to.address, port: to.port }] : [];
      const method = message.kind === "query" ? this.#mdns.query : this.#mdns.respond;
      (method as (...args: unknown[]) => void)(packet, ...where, done);
    });
    this.#sending.add(sending);
    void sending.finally(() => this.#sending.delete(sending));
    return sending;
  }

  /** Stops receiving, and closes the socket after pending packets were sent. */
  close(): Promise<void> {
    this.#giveUp();
    this.#closing ??= Promise.all(this.#sending).then(
      () => new Promise<void>((resolve) => this.#mdns.destroy(() => resolve())),
    );
    return this.#closing;
  }

  #open(): Promise<void> {
    const { family, multicastInterface } = this.#spec;
    return new Promise((resolve, reject) => {
      this.#giveUp = resolve;
      this.#socket.on("error", (error) => {
        reject(error);
        if (!this.#closing) this.#listener.failed(error);
      });
      this.#socket.on("listening", () => {
        try {
          this.#socket.setTTL(TTL);
          this.#socket.setMulticastTTL(TTL);
          this.#socket.setMulticastLoopback(true);
          this.#socket.addMembership(GROUPS[family], multicastInterface);
          this.#socket.setMulticastInterface(multicastInterface);
          resolve();
        } catch (error) {
          reject(error);
        }
      });
      // Exclusive, because workers of node:cluster would otherwise share one socket.
      this.#socket.bind({ port: this.port, address: family === "IPv4" ? "0.0.0.0" : "::", exclusive: true });
    });
  }

  #received(packet: DecodedPacket, from: Peer): void {
    // Port 0 is invalid, and Node.js throws when it is used as a destination.
    if (this.#closing || from.port === 0) return;
    const message = fromPacket(packet);
    // RFC 6762 section 6: a valid response has the port as its source.
    if (message === undefined || (message.kind === "response" && from.port !== this.port)) return;
    this.#listener.received(message, from);
  }
}
