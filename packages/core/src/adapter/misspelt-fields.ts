import { type DiscoveryError, failure } from "../contract/discovery-error.js";
import { TRAFFIC_FIELDS } from "./traffic-fields.js";

const FIELDS = [...TRAFFIC_FIELDS, "port", "labels", "metadata"];
const MAX_REPORTS = 100;
const reported = new WeakMap<object, Set<string>>();

/** Inspects an entry as it was written. */
export type EntryCheck = (entry: unknown) => void;

/** Reports fields that are one typing error away from a missing field. A `report` gets each message once. */
export function spellingCheck(name: string, report: (problem: DiscoveryError) => void): EntryCheck {
  const known = reported.getOrInsertComputed(report, () => new Set());
  const check = (place: unknown, fields: readonly string[]) => {
    if (typeof place !== "object" || place === null) return;
    for (const typed of Object.keys(place)) {
      if (fields.includes(typed)) continue;
      const lower = typed.toLowerCase();
      // Unlike the fields for traffic, `port` is not read with capital letters.
      const isMeant = (field: string) =>
        isTypo(lower, field) || (field === "port" && lower === field && "host" in place);
      const meant = fields.find((field) => isMeant(field) && !(field in place));
      if (!meant || known.has(name + typed) || known.size >= MAX_REPORTS) continue;
      known.add(name + typed);
      report(failure(name, "MALFORMED_RECORD", `the field ${typed} has no effect. Did you mean ${meant}?`));
    }
  };
  return (entry) => {
    check(entry, FIELDS);
    for (const place of ["labels", "metadata"]) check(Object(entry)[place], TRAFFIC_FIELDS);
  };
}

/** Stricter than `nearestNames`, because other fields are allowed: `role` is no `zone`, and `height` no `weight`. */
function isTypo(typed: string, field: string): boolean {
  if (typed === field || typed[0] !== field[0]) return false;
  let at = 1;
  while (typed[at] === field[at]) at++;
  const [a, b] = [typed.slice(at), field.slice(at)];
  return a.slice(1) === b || [a, a.slice(1)].includes(b.slice(1)) || a.replace(/(.)(.)/, "$2$1") === b;
}
