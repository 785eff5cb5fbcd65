import type { Listing, ServiceInstance } from "../contract/service-discovery.js";
import { type InstanceLike, uniqueKeysOf } from "../listings/listing.js";
import { removalEntries, removedFrom } from "../listings/removal.js";
import type { SupervisionStatus } from "./supervision-status.js";

/**
 * Creates a function that joins the listings of the same sources after each change. A failed source loses each
 * instance that a working source knows, until it works again. So the instance does not return when it is withdrawn.
 */
export function listingMerger(): (statuses: readonly SupervisionStatus[]) => InstanceLike[] {
  /** For the index of each failed source: its instances that are left out, because a working source has known them. */
  const overruled = new Map<number, Set<ServiceInstance>>();
  return (statuses) => {
    let known: Set<string> | undefined;
    const parts = statuses.map(({ state, listing = [] }, index): InstanceLike[] => {
      if (state === "live") {
        overruled.delete(index);
        return [...listing, ...removalEntries(listing)];
      }
      known ??= new Set(
        statuses.flatMap((each) => (each.state === "live" ? mentionedIn(each.listing) : [])).flatMap(uniqueKeysOf),
      );
      const outdated = overruled.getOrInsertComputed(index, () => new Set());
      for (const each of mentionedIn(listing))
        if (uniqueKeysOf(each).some((key) => known?.has(key))) outdated.add(each);
      const remaining = (instances: Listing) => instances.filter((each) => !outdated.has(each));
      return [...remaining(listing), ...removalEntries(listing, remaining)];
    });
    return ([] as InstanceLike[]).concat(...parts);
  };
}

function mentionedIn(listing: Listing = []): Listing {
  const { gone, serving } = removedFrom(listing);
  return [...listing, ...gone, ...serving];
}
