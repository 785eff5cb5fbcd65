import { toDiscoveryError } from "../contract/discovery-error.js";
import { parseEndpoint } from "../contract/endpoint.js";
import { type InstanceLike, isList, isReady, unreadable } from "../contract/listing.js";
import type { EntryCheck } from "./misspelt-fields.js";
import { trafficFieldsOf, withTrafficFields } from "./traffic-fields.js";

/**
 * Creates a reader for the entries of one list: strings, instances, and target groups of Prometheus, whose labels become
 * metadata. A listing has each id and each address once, so an entry that contradicts an earlier one is unreadable.
 * The reader throws a TypeError if the list has both target groups and null, which Prometheus refuses as a whole.
 */
export function entryReader(defaultPort?: number, check?: EntryCheck): (entry: unknown) => InstanceLike[] {
  const seen = new Map<string, string>();
  const agrees = (key: string, value: string) => value === (seen.get(key) ?? seen.set(key, value).get(key));
  let hasGroup = false;
  let hasNull = false;
  return (entry) => {
    check?.(entry);
    const { host, id, port } = Object(entry);
    const group = groupOf(entry);
    hasGroup ||= group !== undefined;
    hasNull ||= entry === null;
    if (hasGroup && hasNull) throw new TypeError("a target group is null");
    if (id && !agrees(`#${id}`, `${host}:${port}`)) {
      return [unreadable(`${host}:${port} has the id ${id} of ${seen.get(`#${id}`)}.`)];
    }
    if (group === undefined) return [withTrafficFields(entry as InstanceLike)];
    const { labels, targets } = group;
    if (!Array.isArray(targets)) return [unreadable("the targets of a group must be a list.")];
    if (typeof (labels ?? {}) !== "object") return [unreadable("the labels of a group must be names with values.")];
    const fields = trafficFieldsOf(entry);
    const metadata = (fields ? { ...fields, ...Object(labels) } : labels) as Record<string, string>;
    const print = JSON.stringify(metadata ?? {});
    return targets.map((target) => {
      try {
        if (typeof target !== "string") return unreadable(`the target ${JSON.stringify(target)} is not a string.`);
        const instance = { ...parseEndpoint(target, defaultPort), metadata };
        // Of a ready entry and another one, the listing takes the ready one.
        if (agrees(`${isReady(instance)} ${target}`, print)) return instance;
        return unreadable(`${target} is also in an earlier group, whose labels count.`);
      } catch (error) {
        return unreadable(toDiscoveryError(error).message);
      }
    });
  };
}

/** Reads a target group as Go does: the case of a name does not count, and an empty list can be null or left out. */
function groupOf(entry: unknown): { readonly targets: unknown; readonly labels: unknown } | undefined {
  if (Object.prototype.toString.call(entry) !== "[object Object]") return undefined;
  const fields = Object.entries(entry as object).map(([name, value]) => [name.toLowerCase(), value]);
  const { targets, labels, ...others } = Object.fromEntries(fields);
  const isOther = Object.keys(others).length > 0 || "host" in (entry as object);
  return isOther && targets !== null && !Array.isArray(targets) ? undefined : { targets: targets ?? [], labels };
}

/** Reads all entries with an {@link entryReader}. @throws TypeError if it is not a list */
export function entriesOf(list: unknown, defaultPort?: number, check?: EntryCheck): InstanceLike[] {
  if (!isList(list)) throw new TypeError("it is not a list");
  return [...list].flatMap(entryReader(defaultPort, check));
}
