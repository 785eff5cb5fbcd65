import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { type Clock, DiscoveryError, type ServiceInstance, sleep } from "@rollcall/core";
import type { InstanceDescription, LinkAddresses } from "./announce/own-records.js";
import { isLoopback, isWildcard, withoutZone } from "./dns/address.js";
import { serviceType } from "./dns/names.js";
import { writeTxt } from "./dns/txt.js";
import type { CheckedOptions } from "./options.js";

/** Resolves a host name to addresses. */
export type ResolveHost = (host: string) => Promise<readonly string[]>;

/** Uses the system's resolver: hosts file, DNS, and multicast DNS if configured. */
export const resolveBySystem: ResolveHost = async (host) => {
  return (await lookup(host, { all: true })).map(({ address }) => address);
};

/** A slow resolver delays the announcement by at most this long. */
const RESOLVE_MS = 2000;

export interface AnnounceContext {
  readonly name: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly resolve: ResolveHost;
  /** The wildcard on which the instance listens, if its host is only one of its addresses. */
  readonly wildcard: string | undefined;
}

/**
 * What to announce for an instance. A wildcard address stands for the addresses of each interface, and a host name for
 * those to which it resolves. A name goes into the TXT record instead if it does not resolve, or only to loopback, as a
 * machine's own name does on Debian.
 *
 * @throws DiscoveryError `INVALID_OPTION` for metadata that does not fit a TXT record
 */
export async function describeInstance(
  self: ServiceInstance,
  options: CheckedOptions,
  context: AnnounceContext,
): Promise<InstanceDescription> {
  const { addresses, host } = await locate(self.host, context);
  return {
    type: serviceType(options.service),
    label: options.instanceName ?? self.id ?? `${hostname()}-${self.port}`,
    port: self.port,
    txt: txtOf(self, host, context.name),
    addresses,
    ...(context.wildcard !== undefined && { elsewhere: addressesFor(context.wildcard) }),
    scope: options.interfaces === undefined ? scopeOf(addresses) : "all",
    hostTtl: options.hostTtlMs / 1000,
    serviceTtl: options.serviceTtlMs / 1000,
  };
}

function scopeOf(addresses: InstanceDescription["addresses"]): InstanceDescription["scope"] {
  return typeof addresses !== "string" && addresses.every(isLoopback) ? "loopback" : "network";
}

async function locate(
  host: string,
  context: AnnounceContext,
): Promise<{ addresses: InstanceDescription["addresses"]; host?: string }> {
  if (isIP(withoutZone(host)) !== 0) {
    return { addresses: isWildcard(host) ? addressesFor(host) : [host] };
  }
  const addresses = (await resolved(host, context)).filter((address) => !isLoopback(address));
  return addresses.length > 0 ? { addresses } : { addresses: "interface", host };
}

function addressesFor(wildcard: string): LinkAddresses {
  return isIP(wildcard) === 4 ? "interface-ipv4" : "interface";
}

async function resolved(host: string, { clock, signal, resolve }: AnnounceContext): Promise<readonly string[]> {
  const giveUp = new AbortController();
  const late = sleep(clock, RESOLVE_MS, AbortSignal.any([signal, giveUp.signal])).then(() => []);
  try {
    return await Promise.race([resolve(host).catch(() => []), late]);
  } finally {
    giveUp.abort();
  }
}

export function txtOf({ id, metadata = {} }: ServiceInstance, host: string | undefined, name: string): Buffer[] {
  try {
    return writeTxt({ metadata, ...(id === undefined ? {} : { id }), ...(host === undefined ? {} : { host }) });
  } catch (cause) {
    const message = `${name}: cannot announce this instance: ${(cause as Error).message}`;
    throw new DiscoveryError("INVALID_OPTION", message, { adapter: name, cause });
  }
}
