import { toDiscoveryError } from "../contract/discovery-error.js";
import { parseEndpoint } from "../contract/endpoint.js";
import { type InstanceLike, isList, isReady, unreadable } from "../listings/listing.js";
import type { ListBudget } from "./list-budget.js";
import type { EntryCheck } from "./misspelt-fields.js";
import { trafficFieldsOf, withTrafficFields } from "./traffic-fields.js";

/** Reading an entry copies its fields several times. */
const MAX_FIELDS = 10_000;

/**
 * Creates a reader for the entries of one list: strings, instances, and target groups of Prometheus, whose labels become
 * metadata. A listing has each id and each address once, so an entry that contradicts an earlier one is unreadable.
 * The reader throws a TypeError if the list has both target groups and null, which Prometheus refuses as a whole,
 * and a RangeError if the list exceeds the budget.
 */
export function entryReader(
  defaultPort?: number,
  check?: EntryCheck,
  budget?: ListBudget,
): (entry: unknown) => InstanceLike[] {
  const seen = new Map<string, string>();
  const agrees = (key: string, value: string) => value === (seen.get(key) ?? seen.set(key, value).get(key));
  let hasGroup = false;
  let hasNull = false;
  function* read(entry: unknown): Generator<InstanceLike, void> {
    if (budget && isTooWide(entry)) return yield unreadable(`an entry has more than ${MAX_FIELDS} fields or labels.`);
    check?.(entry);
    const { host, id, port } = Object(entry);
    const group = groupOf(entry);
    hasGroup ||= group !== undefined;
    hasNull ||= entry === null;
    if (hasGroup && hasNull) throw new TypeError("a target group is null");
    if (id && !agrees(`#${id}`, `${host}:${port}`)) {
      return yield unreadable(`${host}:${port} has the id ${id} of ${seen.get(`#${id}`)}.`);
    }
    if (group === undefined) return yield withTrafficFields(entry as InstanceLike);
    const { labels, targets } = group;
    if (!Array.isArray(targets)) return yield unreadable("the targets of a group must be a list.");
    if (typeof (labels ?? {}) !== "object") return yield unreadable("the labels of a group must be names with values.");
    const fields = trafficFieldsOf(entry);
    const metadata = (fields ? { ...fields, ...Object(labels) } : labels) as Record<string, string>;
    const print = JSON.stringify(metadata ?? {});
    const readTarget = (target: unknown) => {
      try {
        if (typeof target !== "string") return unreadable(`the target ${JSON.stringify(target)} is not a string.`);
        const instance = { ...parseEndpoint(target, defaultPort), metadata };
        // Compare only entries of the same readiness. Otherwise there is no conflict: the listing takes the ready one.
        if (agrees(`${isReady(instance)} ${target}`, print)) return instance;
        return unreadable(`${target} is also in an earlier group, whose labels count.`);
      } catch (error) {
        return unreadable(toDiscoveryError(error).message);
      }
    };
    for (const target of targets) yield readTarget(target);
  }
  return (entry) => Array.from(read(entry), (instance) => budget?.admit(instance) ?? instance);
}

function isTooWide(entry: unknown): boolean {
  const { labels, metadata } = Object(entry);
  return [entry, labels, metadata].some(
    (place) => typeof place === "object" && Object.keys(place ?? {}).length > MAX_FIELDS,
  );
}

/** Reads a target group as Go does: the case of a name does not count, and an empty list can be null or left out. */
function groupOf(entry: unknown): { readonly targets: unknown; readonly labels: unknown } | undefined {
  if (Object.prototype.toString.call(entry) !== "[object Object]") return undefined;
  let targets: unknown;
  let labels: unknown;
  let isOther = "host" in (entry as object);
  for (const [written, value] of Object.entries(entry as object)) {
    const name = written.toLowerCase();
    if (name === "targets") targets = value;
    else if (name === "labels") labels = value;
    else isOther = true;
  }
  return isOther && targets !== null && !Array.isArray(targets) ? undefined : { targets: targets ?? [], labels };
}

/** Reads all entries with an {@link entryReader}. @throws TypeError if it is not a list */
export function entriesOf(
  list: unknown,
  defaultPort?: number,
  check?: EntryCheck,
  budget?: ListBudget,
): InstanceLike[] {
  if (!isList(list)) throw new TypeError("it is not a list");
  const read = entryReader(defaultPort, check, budget);
  const entries: InstanceLike[] = [];
  for (const written of list) for (const entry of read(written)) entries.push(entry);
  return entries;
}

/** The list in a JSON or YAML document: the document itself, or its field `instances`. @throws TypeError if it has none */
export function listIn(document: unknown): unknown[] {
  // Go writes an empty list as null.
  if (document === null) return [];
  const list: unknown = Array.isArray(document) ? document : Object(document).instances;
  if (Array.isArray(list)) return list;
  throw new TypeError('it must be an array of instances, or an object with such an array under "instances"');
}
