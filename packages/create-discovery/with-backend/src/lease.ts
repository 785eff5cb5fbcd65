import { randomUUID } from "node:crypto";
import { DiscoveryError } from "@rollcall/core";
import { type OptionRules, optionRule, readOptions } from "@rollcall/core/adapter";
import { type DefinedLease, defineLease, LEASE_DEFAULTS, nextToken } from "@rollcall/core/lease";
import type { MyRegistryDiscoveryOptions } from "./discovery.js";

export interface MyRegistryLeaseOptions extends Pick<MyRegistryDiscoveryOptions, "url" | "service" | "token"> {
  /** Milliseconds after which a lease that is not renewed ends. Default: 15,000. */
  readonly ttlMs?: number;
}

const RULES: OptionRules<MyRegistryLeaseOptions> = {
  url: { ...optionRule.text, isRequired: true },
  service: { ...optionRule.text, isRequired: true },
  token: { ...optionRule.text, isSecret: true },
  ttlMs: optionRule.atLeast(1_000, "milliseconds"),
};
const DEFAULTS = { ttlMs: LEASE_DEFAULTS.ttlMs };

/** Both times are on the clock of the registry. */
interface Reading {
  readonly timeMs: number;
  readonly record?: { readonly value: string; readonly version: string; readonly writtenAt: number };
}

/** The value of a lease. It stays after the release, so that the next token is higher. */
interface Holder {
  readonly owner: string;
  readonly handle: string;
  readonly token: number;
  readonly ttlMs: number;
}

/** Gives a key to one owner at a time. Replace `read` and `replace` with the requests of your registry. */
export function myRegistryLease(options: MyRegistryLeaseOptions): DefinedLease {
  const { url, service, token: secret, ttlMs } = readOptions("myRegistryLease", options, RULES, DEFAULTS);
  const name = `my-registry(${service})`;

  async function send<Result>(method: "GET" | "PUT", key: string, signal: AbortSignal, body?: object) {
    const response = await fetch(new URL(`/records/${encodeURIComponent(service)}/${encodeURIComponent(key)}`, url), {
      method,
      signal,
      headers: { "content-type": "application/json", ...(secret && { authorization: `Bearer ${secret}` }) },
      ...(body && { body: JSON.stringify(body) }),
    });
    if (response.status === 401) {
      throw new DiscoveryError("UNAUTHENTICATED", `${name}: ${url} rejects the option token.`, { adapter: name });
    }
    if (!response.ok) throw new Error(`${url} responded with ${response.status} to ${method} for ${key}`);
    return (await response.json()) as Result;
  }

  // A read has to see each confirmed write: do not ask a replica or a cache.
  const read = (key: string, signal: AbortSignal) => send<Reading>("GET", key, signal);
  // The registry has to compare and write in one atomic step.
  const replace = async (key: string, value: string, version: string | undefined, signal: AbortSignal) =>
    (await send<string | null>("PUT", key, signal, { value, version })) ?? undefined;

  async function inspect(key: string, signal: AbortSignal) {
    const { timeMs, record } = await read(key, signal);
    if (record === undefined) return { timeMs };
    const last = JSON.parse(record.value) as Holder;
    const holder = timeMs < record.writtenAt + last.ttlMs ? last : undefined;
    return { timeMs, version: record.version, lastToken: last.token, holder };
  }

  /** Sets the remaining time, if this acquisition still holds the key. */
  async function endAfter(remainingMs: number, key: string, handle: string, signal: AbortSignal) {
    for (;;) {
      const { holder, version } = await inspect(key, signal);
      if (holder?.handle !== handle) return false;
      // A conflict can come from a delayed renewal of this holder.
      if (await replace(key, JSON.stringify({ ...holder, ttlMs: remainingMs }), version, signal)) return true;
    }
  }

  return defineLease<string>({
    name,
    ttlMs,
    async take(key, { owner, signal, started }) {
      const { holder, lastToken, timeMs, version } = await inspect(key, signal);
      if (holder !== undefined && holder.owner !== owner) return undefined;
      const next: Holder = { owner, handle: randomUUID(), token: nextToken(timeMs, lastToken), ttlMs };
      started(next.handle);
      const written = await replace(key, JSON.stringify(next), version, signal);
      return written === undefined ? undefined : { token: next.token, handle: next.handle, timeMs };
    },
    renew: (key, handle, { signal }) => endAfter(ttlMs, key, handle, signal),
    give: async (key, handle, { signal }) => void (await endAfter(0, key, handle, signal)),
    check: async ({ signal }) => void (await read("check", signal)),
    // The cluster of a backend keeps its record in a value.
    values: {
      async read(key, { signal }) {
        const { record } = await read(key, signal);
        return record && { value: record.value, version: record.version };
      },
      replace: (key, value, { version, signal }) => replace(key, value, version, signal),
    },
  });
}
