import { isIP } from "node:net";
import type { DiscoveryErrorCode, InstanceLike } from "@rollcall/core";
import { unreadable } from "@rollcall/core";
import { isHost, isPort } from "@rollcall/core/adapter";
import type { SrvRecord } from "../wire/message.js";
import { nameKey, type Search } from "../wire/names.js";
import type { AddressBook, Family } from "./address-book.js";
import { type AskOptions, type Deadline, withDeadline } from "./ask.js";
import { resolve } from "./resolver.js";
import { type Found, search } from "./search.js";
import { findTargets, UNKNOWN_TTL } from "./targets.js";

/** A fault that does not end the lookup, because there are other records. The message is a sentence without the dot. */
export interface Problem {
  readonly code: DiscoveryErrorCode;
  readonly message: string;
}

export interface FoundInstances {
  /** Unusable records are included as unreadable entries, which core leaves out and reports. */
  readonly instances: readonly InstanceLike[];
  readonly problems: readonly Problem[];
  /** Seconds until the answer may change; undefined if no server gave a TTL. */
  readonly ttl?: number;
}

export interface ListOptions {
  readonly name: string;
  readonly families: readonly Family[];
  readonly where: Search;
  readonly asking: AskOptions;
  /** The caller's signal, without the deadline. */
  readonly signal: AbortSignal;
}

/** Most names that a message lists. */
const SHOWN = 3;

/**
 * The addresses of a name, all with one port. If the query for one address family fails, the last known addresses of
 * that family are listed.
 *
 * @throws QueryError, or the signal's reason
 */
export async function listAddresses(
  { name, families, where, asking }: ListOptions,
  port: number,
  book: AddressBook,
): Promise<FoundInstances> {
  const { records, malformed, failures, skipped, ttl } = await search(name, families, where, asking);
  const addresses = families.flatMap((family) => {
    if (failures.has(family)) return book.last(name, family)?.addresses ?? [];
    const found = records.flatMap((record) => (record.type === family ? [record.address] : []));
    return book.note(name, family, found, ttl ?? UNKNOWN_TTL).addresses;
  });
  const problems = [...failures].map(([family, { code, message }]) => ({
    code,
    message: `the ${family} records of ${name} are the last known ones, if any: ${message}`,
  }));
  problems.push(...searchProblems(name, skipped));
  const instances = [...addresses.map((host) => ({ host, port })), ...malformed.map(unreadable)];
  const until = failures.size > 0 ? Math.min(ttl ?? UNKNOWN_TTL, UNKNOWN_TTL) : ttl;
  return { instances, problems, ...(until === undefined ? {} : { ttl: until }) };
}

/**
 * The SRV records of a name, each with the addresses of its target. If the query for a target fails, it keeps its last
 * known addresses, or is left out without any. A target that is an IP address, a mistake in the zone, is used as it is.
 *
 * @throws QueryError if the addresses of all targets are unknown, or not all could be queried in time; or the signal's
 * reason
 */
export async function listServices(
  { name, families, where, asking, signal }: ListOptions,
  book: AddressBook,
): Promise<FoundInstances> {
  const found = await search(name, ["SRV"], where, asking);
  // The root as the target means that there is no such service (RFC 2782).
  const services = found.records.filter((record) => record.type === "SRV").filter(({ target }) => target !== "");
  // Core leaves out and reports an unusable target or port.
  const isDirect = ({ target, port }: SrvRecord) => isIP(target) !== 0 || !isHost(target) || !isPort(port);
  const named = services.filter((service) => !isDirect(service));
  const names = named.map(({ target }) => target);
  const { clock, deadline } = asking;
  const findUntil = (deadline: Deadline) =>
    findTargets(names, families, found.glue, {
      book,
      clock,
      resolve: (question) => resolve(question, { ...asking, deadline, origin: `a target of ${name}` }),
    });
  // Give the targets a new deadline if a search domain without a response has used up the first.
  const targets = await (deadline.signal.aborted
    ? withDeadline(deadline.timeoutMs, clock, signal, findUntil)
    : findUntil(deadline));
  const addressesOf = ({ target }: SrvRecord) => targets.addresses.get(nameKey(target)) ?? [];
  const instances = services.flatMap((service) => {
    const { priority, weight, port, target } = service;
    const metadata = { priority: String(priority), weight: String(weight), target };
    return (isDirect(service) ? [target] : addressesOf(service)).map((host) => ({ host, port, metadata }));
  });

  const unresolved = named.filter((service) => addressesOf(service).length === 0);
  const failureOf = ({ target }: SrvRecord) => targets.failures.get(nameKey(target));
  // An error about one target leaves out that one. After a time-out, unknown ones may be missing, so the lookup fails.
  const late = unresolved.map(failureOf).find((failure) => failure?.code === "TIMED_OUT");
  const [failure] = targets.failures.values();
  if (late !== undefined || (failure !== undefined && instances.length === 0)) throw late ?? failure;
  const nowhere = unresolved.filter((service) => failureOf(service) === undefined).map(({ target }) => target);
  const problems = searchProblems(name, found.skipped);
  if (failure !== undefined) {
    const targetNames = shown(named.filter(failureOf).map(({ target }) => target));
    const what = `the addresses of ${targetNames} are the last known ones, if any: ${failure.message}`;
    problems.push({ code: failure.code, message: what });
  }
  const ttls = [found.ttl ?? Number.POSITIVE_INFINITY, targets.ttl];
  const ttl = Math.min(...ttls);
  return {
    instances: [
      ...instances,
      ...found.malformed.map(unreadable),
      ...(nowhere.length > 0 ? [unreadable(withoutAddress(nowhere, families))] : []),
    ],
    problems,
    ...(ttl === Number.POSITIVE_INFINITY ? {} : { ttl }),
  };
}

function searchProblems(name: string, skipped: Found["skipped"]): Problem[] {
  const what = `the search for ${name} has skipped a name that failed, so the listing may be that of another domain`;
  const advice = "To prevent this, set the option name to the full name with a dot at its end";
  return skipped.slice(0, 1).map(({ code, message }) => ({ code, message: `${what}: ${message}. ${advice}` }));
}

function withoutAddress(targets: readonly string[], families: readonly Family[]): string {
  // A zone file appends the zone to a name without a dot at the end.
  const isMistake = targets.some((target) => /^\d+(\.\d+){3}\./.test(target));
  const advice = isMistake ? "; the target of an SRV record must be a host name, not an address" : "";
  return `the target ${shown(targets)} has no ${families.join(" or ")} record${advice}.`;
}

function shown(names: readonly string[]): string {
  const unique = [...new Set(names)];
  const rest = unique.length - SHOWN;
  return `${unique.slice(0, SHOWN).join(", ")}${rest > 0 ? ` and ${rest} more` : ""}`;
}
