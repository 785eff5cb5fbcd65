import type { InstanceLike } from "../listings/listing.js";
import type { DiscoveryDefinition, SessionRequest } from "./discovery-definition.js";

/**
 * The records of one session, which reads only those that have changed. A session makes one request after another, and
 * shares its records with no other session or lookup. So an older response never replaces a newer one.
 */
export class SessionRecords {
  readonly #definition: Required<Pick<DiscoveryDefinition, "lookupRecords">>;
  #records = new Map<string, InstanceLike>();

  constructor(definition: Required<Pick<DiscoveryDefinition, "lookupRecords">>) {
    this.#definition = definition;
  }

  /** Reads the records with these keys, or else all. Returns the entries of the whole listing. */
  async read(request: SessionRequest, keys?: readonly string[]): Promise<Iterable<InstanceLike>> {
    const found = await this.#definition.lookupRecords(request, keys);
    if (keys === undefined) this.#records = new Map(found);
    // The hint has meant something else, or the registry has lost records, and perhaps not only this one.
    else if (keys.some((key) => !found.has(key))) return this.read(request);
    else if (this.#hasMoved(found)) return this.read(request);
    else for (const [key, entry] of found) this.#records.set(key, entry);
    return this.#records.values();
  }

  /** Whether an id is also in another record. That record has probably expired, and would hide the new one. */
  #hasMoved(found: ReadonlyMap<string, InstanceLike>): boolean {
    const ids = new Set(found.values().map(idOf));
    ids.delete(undefined);
    return this.#records.entries().some(([key, entry]) => ids.has(idOf(entry)) && !found.has(key));
  }
}

const idOf = (entry: InstanceLike): unknown => Object(entry).id;
