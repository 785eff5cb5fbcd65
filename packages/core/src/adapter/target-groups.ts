import { toDiscoveryError } from "../contract/discovery-error.js";
import { parseEndpoint } from "../contract/endpoint.js";
import { type InstanceLike, isList, unreadable } from "../contract/listing.js";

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

/**
 * Reads a list of a program or a server with {@link targetsOf}. A listing has each id once, so a further address with the
 * same id is unreadable.
 *
 * @throws TypeError if it is not a list
 */
export function entriesOf(list: unknown, defaultPort?: number): InstanceLike[] {
  if (!isList(list)) throw new TypeError("it is not a list");
  const addresses = new Map<unknown, string>();
  return [...list].flatMap((entry) => {
    const { host, id, port } = Object(entry);
    const address = `${host}:${port}`;
    const first = addresses.get(id) ?? address;
    if (id) addresses.set(id, first);
    return first === address ? targetsOf(entry, defaultPort) : [unreadable(`${address} has the id ${id} of ${first}.`)];
  });
}
