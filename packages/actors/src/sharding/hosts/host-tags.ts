/**
 * How the state of a host travels. A host that offers to own shards has a tag under the key of its type, and placements
 * choose among these hosts alone. So nodes of older releases, which know no rest, choose the same owners.
 */
import type { ActorServices } from "../../kernel/index.js";

/** A node advertises this key while it is unproven. */
export const UNPROVEN_KEY = "$probation";
/** A node advertises this key from the beginning of its shutdown. Pools then treat the node as leaving. */
export const DRAINING_KEY = "$draining";

/** Whether the shutdown of a member has begun. An unproven node advertises the same key, for older pools. */
export function willLeave(services: ActorServices, nodeId: string): boolean {
  return services.advertised(DRAINING_KEY).has(nodeId) && !services.advertised(UNPROVEN_KEY).has(nodeId);
}

/** The key under which a host advertises why it rests. */
export function restingKey(hostsKey: string): string {
  return `${hostsKey}/resting`;
}

/** The reasons of the resting hosts, by node id. */
export function restingHosts(services: ActorServices, hostsKey: string): Map<string, string> {
  const offers = services.advertised(hostsKey);
  const rests = (id: string) => !offers.has(id) && services.node.member(id)?.status === "up";
  return new Map([...services.advertised(restingKey(hostsKey))].filter(([id]) => rests(id)));
}

/** Ids of the ready and resting hosts. An unreachable host counts: no node could take its shards before it is down. */
export function provenHosts(services: ActorServices, hostsKey: string): string[] {
  const unproven = services.advertised(UNPROVEN_KEY);
  const hosts = [...services.advertised(hostsKey).keys(), ...restingHosts(services, hostsKey).keys()];
  return hosts.filter((id) => !unproven.has(id) && services.node.member(id)?.status === "up");
}
