import type { InstanceLike, ServiceInstance } from "@rollcall/core";
import { isIPv6, removed } from "@rollcall/core/adapter";
import type { CheckedOptions } from "../options.js";

/** An address of a pod, as listed in one API object. */
export interface PodAddress {
  /** The uid of the pod. Addresses without one are not merged. */
  readonly uid?: string | undefined;
  readonly host: string;
  readonly port: number;
  /** For a terminating pod: whether it still serves. */
  readonly ready: boolean;
  readonly isTerminating: boolean;
  /** The address with the lowest rank represents its pod. */
  readonly rank: number;
  readonly pod?: string | undefined;
  readonly node?: string | undefined;
  readonly zone?: string | undefined;
}

/**
 * One instance per pod, even if several objects or addresses list it.
 *
 * When the controller moves a pod between EndpointSlices, it is in two of them for a moment, one of which may be
 * outdated. So the pod counts as ready if any slice says so.
 */
export function instancesOf(places: Iterable<PodAddress>, options: CheckedOptions): InstanceLike[] {
  const pods = new Map<string, PodAddress[]>();
  for (const place of places) {
    if (options.addressFamily !== undefined && familyOf(place.host) !== options.addressFamily) continue;
    const key = place.uid ?? `${place.host} ${place.port}`;
    const known = pods.get(key);
    if (known === undefined) pods.set(key, [place]);
    else known.push(place);
  }
  return [...pods.values()].map((several) => {
    const listed = several.filter(({ isTerminating, ready }) => !isTerminating && (ready || options.includeNotReady));
    const counted = listed.length > 0 ? listed : several;
    const [best] = counted.sort(byPreference) as [PodAddress];
    const ready = counted.some((place) => place.ready);
    const instance = instanceOf({ ...best, ready });
    return listed.length > 0 ? instance : removed(instance, { isServing: ready });
  });
}

export function familyOf(host: string): "IPv4" | "IPv6" {
  return isIPv6(host) ? "IPv6" : "IPv4";
}

function byPreference(a: PodAddress, b: PodAddress): number {
  return a.rank - b.rank || (a.host < b.host ? -1 : 1);
}

function instanceOf({ uid, host, port, ready, pod, node, zone }: PodAddress): ServiceInstance {
  const metadata: Record<string, string> = {};
  if (pod !== undefined) metadata.pod = pod;
  if (node !== undefined) metadata.node = node;
  if (zone !== undefined) metadata.zone = zone;
  metadata.ready = String(ready);
  return uid === undefined ? { host, port, metadata } : { host, port, id: uid, metadata };
}
