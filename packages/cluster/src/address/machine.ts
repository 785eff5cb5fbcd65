import { createSocket } from "node:dgram";
import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { networkInterfaces } from "node:os";
import { canonicalHost } from "@rollcall/core";

/** An address of this machine. */
export interface LocalAddress {
  readonly address: string;
  readonly interface: string;
  /** Whether the interface is the loopback. It can have further addresses, such as the virtual IP of a balancer. */
  readonly isInternal: boolean;
}

/** What the choice of an address reads from the operating system. */
export interface Machine {
  readonly env: Readonly<Record<string, string | undefined>>;
  addresses(): readonly LocalAddress[];
  /** The addresses of a name or an address; none if it does not resolve. */
  resolve(host: string): Promise<readonly string[]>;
  /** The local address of the route to an address; undefined if there is no route. */
  routeTo(address: string): Promise<string | undefined>;
}

export const thisMachine: Machine = {
  env: process.env,
  addresses: () =>
    Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
      addresses.map(({ address, internal }) => ({
        address: canonicalHost(address),
        interface: name,
        isInternal: internal,
      })),
    ),
  async resolve(host) {
    const found = isIP(host) === 0 ? await lookup(host, { all: true }).catch(() => []) : [{ address: host }];
    return found.map(({ address }) => canonicalHost(address));
  },
  routeTo: (address) =>
    new Promise((resolve) => {
      // Connecting a datagram socket chooses the route and sends nothing.
      const socket = createSocket(address.includes(":") ? "udp6" : "udp4");
      const end = (error?: Error) => {
        const local = error ? undefined : canonicalHost(socket.address().address);
        socket.close(() => resolve(local));
      };
      socket.once("error", end);
      // Exclusive, because a worker of node:cluster would otherwise share a socket that the primary binds.
      socket.bind({ port: 0, exclusive: true }, () => socket.connect(9, address, end));
    }),
};
