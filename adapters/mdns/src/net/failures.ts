import { DiscoveryError } from "@rollcall/core";

const ADVICE: Readonly<Record<string, string>> = Object.freeze({
  EADDRINUSE: "another program uses the UDP port exclusively: stop it, or make it share the port (SO_REUSEADDR)",
  EACCES: "the system forbids it: allow the process to bind the UDP port and to send to multicast groups",
  EPERM: "the system forbids it: check the firewall's rules for multicast",
  ENODEV: "the interface does not support multicast: choose others with the option interfaces",
  EADDRNOTAVAIL: "the interface has no such address: choose others with the option interfaces",
  ENETUNREACH: "the interface has no route for multicast",
  // macOS 15 and later refuse local traffic with this code (Apple's technote TN3179).
  EHOSTUNREACH:
    'on macOS, give the app that starts Node.js the permission "Local Network" in System Settings > Privacy & Security. ' +
    "Otherwise, check that the interface has a route for multicast",
  ENETDOWN: "the interface is down",
  ENOBUFS: "the system is out of network buffers, or multicast memberships (igmp_max_memberships)",
});

/** The error of one link, with advice. */
export function linkError(adapter: string, key: string, port: number, cause: Error): DiscoveryError {
  const { code = "" } = cause as NodeJS.ErrnoException;
  const advice = ADVICE[code] ?? "see the cause";
  const message = `${adapter}: cannot use ${key} for multicast DNS on UDP port ${port}: ${cause.message}; ${advice}.`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter, cause });
}

export function noLink(adapter: string, causes: readonly DiscoveryError[], missing: readonly string[]): DiscoveryError {
  if (missing.length > 0) {
    const message =
      `${adapter}: no interface has the name or address ${missing.join(", ")} from the option interfaces. Use a name ` +
      "(eth0) or an address as the system shows it. The adapter checks again at intervals.";
    // The interface may appear later, such as that of a VPN or a container network.
    return new DiscoveryError("MISCONFIGURED", message, { adapter, retryable: true });
  }
  const [first] = causes;
  if (causes.length === 1 && first) return first;
  const why = causes.length === 0 ? "there is none except loopback" : causes.map((cause) => cause.message).join(" ");
  const message =
    `${adapter}: no network interface is usable for multicast DNS: ${why}. Connect the machine, or let its nodes use the ` +
    "address 127.0.0.1, with which they find each other without a network.";
  return new DiscoveryError("UNAVAILABLE", message, { adapter, cause: causes });
}
