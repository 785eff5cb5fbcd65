import { type Announcer, type DefinedDiscovery, defineDiscovery, type ServiceInstance } from "@rollcall/core";
import { dnsDiscovery } from "@rollcall/dns";
import { type Update, updateZone } from "./dns-update.js";

/** Short, because the zone's records have a TTL of one second. Milliseconds. */
const POLLING = { minPollMs: 250, maxPollMs: 500 } as const;
const WITHDRAW_LIMIT_MS = 2_000;

/**
 * A service in a DNS zone in which each node registers itself by dynamic update (RFC 2136). The DNS adapter cannot
 * announce, because most zones do not accept updates from nodes.
 *
 * @param url `dns://address:port/zone`
 */
export function updatedZone(url: string, service: string): DefinedDiscovery & Announcer {
  const { hostname: host, port, pathname } = new URL(url);
  const zone = { host, port: Number(port || 53), name: pathname.slice(1) };
  const name = `_rollcall._tcp.${service}.${zone.name}`;
  const discovery = dnsDiscovery({ name, url: `${host}:${zone.port}`, type: "A", ...POLLING });
  return defineDiscovery({
    // The source checks its own watch.
    checkMs: Infinity,
    name: discovery.name,
    lookup: (request) => discovery.lookup(request),
    subscribe: (request) => discovery.subscribe(request),
    async announce(self, { signal }) {
      const updates = recordsOf(name, zone.name, self);
      await updateZone(zone, updates, signal);
      const withdraw = () => {
        const removals = updates.map((update) => ({ ...update, remove: true }));
        return updateZone(zone, removals, AbortSignal.timeout(WITHDRAW_LIMIT_MS));
      };
      return { withdraw };
    },
    dispose: () => discovery[Symbol.asyncDispose](),
  });
}

function recordsOf(name: string, zone: string, { host, port }: ServiceInstance): Update[] {
  const target = `node-${port}.${zone}`;
  return [
    { name, service: { port, target } },
    { name: target, address: host },
  ];
}
