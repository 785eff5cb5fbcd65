import { type DiscoveryError, failure } from "../contract/discovery-error.js";
import { formatEndpoint } from "../contract/endpoint.js";
import type { Listing, ServiceInstance } from "../contract/service-discovery.js";

/** Keeps the sum of all weights finite. */
const MAX_NUMBER = 1e12;
const YES_OR_NO = /^\s*(true|yes|on|1|false|no|off|0)\s*$/i;

/** Listed instances are frozen, so each is checked once. */
const understood = new WeakSet<ServiceInstance>();

export function weightOf(instance: ServiceInstance): number {
  return numberOf(instance, "weight") ?? 1;
}

/** Lower is preferred, as in SRV records. */
export function priorityOf(instance: ServiceInstance): number {
  return numberOf(instance, "priority") ?? 0;
}

/** A problem for each `ready`, `weight` or `priority` that is not understood. */
export function metadataProblems(name: string, listing: Listing): DiscoveryError[] {
  const problems: DiscoveryError[] = [];
  for (const instance of listing) {
    if (understood.has(instance)) continue;
    const unclear = (["ready", "weight", "priority"] as const).filter((key) => {
      const value = instance.metadata?.[key];
      return value && (key === "ready" ? !YES_OR_NO.test(value) : numberOf(instance, key) === undefined);
    });
    if (unclear.length === 0) understood.add(instance);
    for (const key of unclear) {
      const what = `the ${key} of ${formatEndpoint(instance)} is ${JSON.stringify(instance.metadata?.[key])}`;
      const wanted = key === "ready" ? "true or false" : `a number from 0 to ${MAX_NUMBER}`;
      problems.push(failure(name, "MALFORMED_RECORD", `${what}, and is ignored. Write ${wanted}.`));
    }
  }
  return problems;
}

function numberOf({ metadata }: ServiceInstance, key: "weight" | "priority"): number | undefined {
  const value = Number(metadata?.[key]?.trim() || Number.NaN);
  return value >= 0 && value <= MAX_NUMBER ? value : undefined;
}
