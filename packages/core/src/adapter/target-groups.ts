import { toDiscoveryError } from "../contract/discovery-error.js";
import { parseEndpoint } from "../contract/endpoint.js";
import { type InstanceLike, unreadable } from "../contract/listing.js";

/** Reads a target group of Prometheus, `{ targets, labels }`. Labels become metadata. Returns other entries unchanged. */
export function targetsOf(entry: unknown, defaultPort?: number): InstanceLike[] {
  const { labels, targets } = Object(entry);
  // Go writes an empty list as null.
  if (targets === null) return [];
  if (!Array.isArray(targets)) return [entry as InstanceLike];
  return targets.map((target) => {
    try {
      if (typeof target !== "string") return unreadable(`the target ${JSON.stringify(target)} is not a string.`);
      return { ...parseEndpoint(target, defaultPort), metadata: labels };
    } catch (error) {
      return unreadable(toDiscoveryError(error).message);
    }
  });
}
