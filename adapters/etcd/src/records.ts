import { formatEndpoint, type InstanceLike, normalizeListing, type ServiceInstance, unreadable } from "@rollcall/core";
import type { KeyValue } from "./api/messages.js";

/** The key of an instance: `<prefix>/<service>/<id>`, URL-encoded. Without an id, its endpoint is used. */
export function keyOf(folder: string, instance: ServiceInstance): string {
  return folder + encodeURIComponent(instance.id ?? formatEndpoint(instance));
}

/**
 * Before a withdrawal, the record is copied to its key with this suffix, on the same lease. A watch cannot otherwise
 * tell a revoked lease from an expired one. No encoded id contains the suffix.
 */
export const WITHDRAWN = "#withdrawn";

/** The value of a key: JSON with `host` and `port`, and `id` and `metadata` if present. */
export function recordOf({ host, port, id, metadata }: ServiceInstance): string {
  return JSON.stringify({ host, port, id, metadata });
}

/** Parses a value. Core validates it, and leaves out and reports an unreadable entry. */
export function entryOf({ key, value }: Pick<KeyValue, "key" | "value">): InstanceLike {
  try {
    const entry = JSON.parse(value) as InstanceLike;
    // Core does not read a normalized instance again for each listing.
    return normalizeListing([entry], { name: key })[0] ?? entry;
  } catch {
    return unreadable(`the value of the key ${key} is not JSON.`);
  }
}
