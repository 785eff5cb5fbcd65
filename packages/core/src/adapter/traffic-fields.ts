import type { InstanceLike } from "../listings/listing.js";

/** The metadata that steers the traffic of clients. */
export const TRAFFIC_FIELDS: readonly string[] = Object.freeze(["ready", "zone", "weight", "priority"]);

/**
 * Moves {@link TRAFFIC_FIELDS} into the metadata of an instance if a person has written them beside its host, under
 * `labels`, or with capital letters. An exact name in the metadata takes precedence.
 */
export function withTrafficFields(entry: InstanceLike): InstanceLike {
  const fields = trafficFieldsOf(entry);
  if (!fields || typeof entry === "string") return entry;
  return { ...entry, host: entry.host, port: entry.port, metadata: { ...fields, ...entry.metadata } };
}

/** The {@link TRAFFIC_FIELDS} of an instance or a target group, if it has any. */
export function trafficFieldsOf(entry: unknown): Record<string, string> | undefined {
  const { labels, metadata } = Object(entry);
  let fields: Record<string, string> | undefined;
  for (const place of [entry, labels, metadata]) {
    for (const written of typeof place === "object" ? Object.keys(place ?? {}) : []) {
      const name = written.toLowerCase();
      if (TRAFFIC_FIELDS.includes(name)) fields = { ...fields, [name]: place[written] };
    }
  }
  return fields;
}
