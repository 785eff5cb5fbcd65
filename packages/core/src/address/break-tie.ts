import { type Decision, isInSubnetOf, isPrivate, oneOf, show } from "./address-rules.js";
import { kindOf } from "./interface-kind.js";
import type { LocalAddress, Machine } from "./machine.js";

/** Where the discovery finds nodes: on the local network, through a registry on this machine, or anywhere. */
export type Reach = "link" | "machine" | "anywhere";

/** Reserved for documentation (RFC 5737), so only the default route leads there. No packet is sent. */
const FAR_AWAY = "198.51.100.1";

type Preference = (each: LocalAddress) => boolean;

const isPhysical: Preference = (each) => ["wired", "wireless"].includes(kindOf(each));
const isIPv4: Preference = ({ address }) => !address.includes(":");

/**
 * Chooses among candidates that no clue tells apart. Beyond the local network, a tunnel or a second network may be the
 * one that connects the nodes, so the result can be undefined.
 *
 * - A host-only network, as of VirtualBox, VMware or WSL, always gives way.
 * - A VPN gives way with mDNS. It also gives way to a private LAN if the registry is on loopback.
 * - Of Wi-Fi and Ethernet in one subnet, the interface with the default route wins, or else Ethernet.
 * - Only mDNS chooses among several networks, and it prefers a private network.
 *
 * A node whose backend is on loopback does not use these rules. It listens on loopback, and warns.
 */
export async function breakTie(
  equal: readonly LocalAddress[],
  reach: Reach,
  machine: Machine,
): Promise<Decision | undefined> {
  const hasPrivateLan = equal.some((each) => isPhysical(each) && isIPv4(each) && isPrivate(each.address));
  const avoidsTunnels = reach === "link" || (reach === "machine" && hasPrivateLan);
  const outward = narrow(equal, [
    (each) => kindOf(each) !== "host-only",
    (each) => !avoidsTunnels || kindOf(each) !== "tunnel",
  ]);
  const chosen =
    oneOf(outward) ?? (reach === "link" || isOneNetwork(outward) ? await best(outward, machine) : undefined);
  if (chosen === undefined) return undefined;
  const because = `of ${show(equal)}, other nodes are most likely to reach it`;
  return { host: chosen.address, rule: "only", because };
}

/** Whether all interfaces are in one subnet, as Wi-Fi and Ethernet of one router are. */
function isOneNetwork(all: readonly LocalAddress[]): boolean {
  const main = narrow(all, [isIPv4]);
  return (
    all.every((each) => main.some((other) => other.interface === each.interface)) &&
    main.every(({ address }) => main.every((other) => isInSubnetOf(other, address)))
  );
}

async function best(all: readonly LocalAddress[], machine: Machine): Promise<LocalAddress | undefined> {
  const byDefault = await machine.routeTo(FAR_AWAY);
  return narrow(all, [
    isIPv4,
    ({ prefix }) => prefix !== 32,
    isPhysical,
    ({ address }) => isPrivate(address),
    ({ address }) => address === byDefault,
    // A machine usually takes the first address of a network that it provides itself.
    ({ address }) => !address.endsWith(".1"),
    (each) => kindOf(each) === "wired",
  ])[0];
}

/** Applies each preference that leaves a candidate. */
export function narrow(all: readonly LocalAddress[], preferences: readonly Preference[]): readonly LocalAddress[] {
  return preferences.reduce((left, holds) => (left.some(holds) ? left.filter(holds) : left), all);
}
