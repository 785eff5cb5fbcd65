import { toDiscoveryError } from "../contract/discovery-error.js";
import { parseEndpoint } from "../contract/endpoint.js";
import { type InstanceLike, isList, unreadable } from "../contract/listing.js";

/**
 * Creates a reader for the entries of one list: strings, instances, and target groups of Prometheus, whose labels become
 * metadata. A listing has each id and each address once, so an entry that contradicts an earlier one is unreadable.
 */
export function entryReader(defaultPort?: number): (entry: unknown) => InstanceLike[] {
  const seen = new Map<string, string>();
  const agrees = (key: string, value: string) => value === (seen.get(key) ?? seen.set(key, value).get(key));
  return (entry) => {
    const { host, id, labels, port, targets } = Object(entry);
    if (id && !agrees(`#${id}`, `${host}:${port}`)) {
      return [unreadable(`${host}:${port} has the id ${id} of ${seen.get(`#${id}`)}.`)];
    }
    // Go writes an empty list as null.
    if (targets === null) return [];
    if (!Array.isArray(targets)) return [entry as InstanceLike];
    const print = JSON.stringify(labels ?? {});
    return targets.map((target) => {
      try {
        if (typeof target !== "string") return unreadable(`the target ${JSON.stringify(target)} is not a string.`);
        if (!agrees(target, print)) return unreadable(`${target} is also in an earlier group, whose labels count.`);
        return { ...parseEndpoint(target, defaultPort), metadata: labels };
      } catch (error) {
        return unreadable(toDiscoveryError(error).message);
      }
    });
  };
}

/** Reads all entries with an {@link entryReader}. @throws TypeError if it is not a list */
export function entriesOf(list: unknown, defaultPort?: number): InstanceLike[] {
  if (!isList(list)) throw new TypeError("it is not a list");
  return [...list].flatMap(entryReader(defaultPort));
}
