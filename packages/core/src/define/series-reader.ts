import type { Listing } from "../contract/service-discovery.js";
import { KeyCounts } from "../listings/list-changes.js";
import { type InstanceLike, type NormalizeOptions, normalizeListing, uniqueKeysOf } from "../listings/listing.js";
import { InstanceCache } from "./instance-cache.js";

/**
 * Creates a function that reads the listings of one source, one after the other. It parses and counts only the entries
 * that have changed since the last listing, and keeps the objects of the others, so that later steps compare them by identity.
 */
export function seriesReader(
  read = normalizeListing,
): (raw: Iterable<InstanceLike>, options: NormalizeOptions) => Listing {
  const keys = new KeyCounts(uniqueKeysOf);
  const cache = new InstanceCache();
  return (raw, options) => {
    cache.beginListing();
    return read(raw, { ...options, readEntry: cache.read, keys });
  };
}
