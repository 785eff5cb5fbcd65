import {
  type AddressHints,
  type DefinedDiscovery,
  type DiscoveryError,
  defineDiscovery,
  type InstanceLike,
  systemClock,
  systemRandom,
} from "@rollcall/core";
import type { Call } from "./api.js";
import { failure } from "./failures.js";
import type { AwsOptions, Complete } from "./options.js";

export const POLL_MS = 5_000;
/** For all nodes together: a quarter of the 20 requests a second that ECS and EC2 allow an account. */
const MS_PER_REQUEST = 200;
const MAX_POLL_MS = 300_000;

/** The result of one lookup. */
export interface Found {
  readonly instances: readonly InstanceLike[];
  /** The number of requests that a poll takes if nothing has changed. */
  readonly requests: number;
  /** The named services that do not exist. */
  readonly unknown?: readonly string[];
}

/** One way to list nodes on AWS. */
export interface Source {
  find(call: Call): Promise<Found>;
  describeQuery(): string;
  ownAddress?(port: number, call: Call): Promise<AddressHints>;
  dispose(): void;
}

/** Polls a source. All nodes share the rate limit of their account, so the interval grows with their number. */
export function polling(name: string, options: Complete<AwsOptions>, source: Source): DefinedDiscovery {
  const { clock = systemClock, random = systemRandom, pollMs, timeoutMs } = options;
  const callWith = (signal: AbortSignal): Call => ({ signal, deadline: clock.now() + timeoutMs });
  let reported: readonly string[] = [];
  return defineDiscovery({
    name,
    clock,
    random,
    timeoutMs,
    removesOnPurpose: true,
    ...(pollMs && { pollMs }),
    async lookup({ signal, report }) {
      const { instances, requests, unknown = [] } = await source.find(callWith(signal));
      // One of several services may be deleted, or not be created yet. The others still count.
      if (unknown.length > 0 && instances.length === 0) throw noSuchService(name, unknown);
      if (unknown.some((service) => !reported.includes(service))) report(noSuchService(name, unknown));
      reported = unknown;
      if (pollMs !== undefined) return instances;
      const intervalMs = Math.min(Math.max(POLL_MS, instances.length * requests * MS_PER_REQUEST), MAX_POLL_MS);
      return { instances, ttlMs: intervalMs * (1 - 0.2 * random()) };
    },
    addressHints: ({ port, signal }) => source.ownAddress?.(port, callWith(signal)) ?? {},
    describeQuery: () => source.describeQuery(),
    dispose: async () => source.dispose(),
  });
}

function noSuchService(name: string, services: readonly string[]): DiscoveryError {
  return failure(name, "MISCONFIGURED", `there is no service ${services.join(", ")}. Check service and region.`, true);
}

/** Splits a list for an API that takes at most 100 ids in a request. */
export function batchesOf(ids: Iterable<string>): string[][] {
  const all = [...ids];
  return Array.from({ length: Math.ceil(all.length / 100) }, (_, index) => all.slice(100 * index, 100 * (index + 1)));
}
