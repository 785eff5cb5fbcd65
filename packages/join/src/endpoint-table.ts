import type { Listing, Random, ServiceInstance } from "@rollcall/core";
import { shuffled } from "@rollcall/core/internal";
import { type EndpointRecord, endpointKey, newRecord, resetRecord } from "./endpoint-record.js";

/** The endpoints that are listed, requested or being tried, at most `capacity`. */
export class EndpointTable {
  readonly #records = new Map<string, EndpointRecord>();
  readonly #capacity: number;
  readonly #random: Random;

  constructor(capacity: number, random: Random) {
    this.#capacity = capacity;
    this.#random = random;
  }

  get size(): number {
    return this.#records.size;
  }

  get(key: string): EndpointRecord | undefined {
    return this.#records.get(key);
  }

  values(): IterableIterator<EndpointRecord> {
    return this.#records.values();
  }

  /** Returns `undefined` if the table is full. */
  ensure(instance: ServiceInstance): EndpointRecord | undefined {
    const key = endpointKey(instance);
    const known = this.#records.get(key);
    if (known !== undefined) return known;
    return this.#records.size < this.#capacity ? this.#add(key, instance) : undefined;
  }

  /** Removes a record that is not listed, requested or being tried. */
  dropIfUnused(record: EndpointRecord): void {
    if (!record.listed && record.requests.size === 0 && !record.underWay) this.#records.delete(record.key);
  }

  /**
   * Applies a complete listing. An endpoint that is no longer listed is removed, after its current attempt if there
   * is one. An endpoint that returns is treated as new, and so is one with a new id, because another process answers
   * there.
   *
   * @returns number of endpoints that were left out because the table is full
   */
  apply(listing: Listing): number {
    const instances = byEndpoint(listing);
    for (const record of this.#records.values()) {
      if (instances.has(record.key)) continue;
      record.listed = false;
      this.dropIfUnused(record);
    }
    const added: [string, ServiceInstance][] = [];
    for (const [key, instance] of instances) {
      const record = this.#records.get(key);
      if (record === undefined) added.push([key, instance]);
      else this.#renew(record, instance);
    }
    const room = Math.max(0, this.#capacity - this.#records.size);
    const overflow = Math.max(0, added.length - room);
    // Choose at random which endpoints fit, so that different nodes leave out different endpoints.
    const kept = overflow === 0 ? added : shuffled(added, this.#random).slice(0, room);
    for (const [key, instance] of kept) this.#add(key, instance).listed = true;
    return overflow;
  }

  #add(key: string, instance: ServiceInstance): EndpointRecord {
    const record = newRecord(key, instance);
    this.#records.set(key, record);
    return record;
  }

  #renew(record: EndpointRecord, instance: ServiceInstance): void {
    const returned = !record.listed && record.requests.size === 0;
    const replaced = record.listed && record.instance.id !== instance.id;
    record.instance = instance;
    record.listed = true;
    if (returned || replaced) resetRecord(record);
  }
}

/** Removes duplicates. Of several ids at one endpoint the lowest counts, so that their order makes no difference. */
function byEndpoint(listing: Listing): Map<string, ServiceInstance> {
  const instances = new Map<string, ServiceInstance>();
  for (const instance of listing) {
    const key = endpointKey(instance);
    const other = instances.get(key);
    if (other === undefined || (instance.id ?? "") < (other.id ?? "")) instances.set(key, instance);
  }
  return instances;
}
