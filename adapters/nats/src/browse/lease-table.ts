import type { ServiceInstance } from "@rollcall/core";
import type { Lease } from "../wire/messages.js";

interface Entry {
  readonly lease: Lease;
  readonly print: string;
  readonly expiresAt: number;
}

/** Effect of an announcement. `full`: it was ignored, because there are already `max` leases. */
export type Heard = "changed" | "renewed" | "ignored" | "full";

/** The leases that have not expired. Each call takes the time, in milliseconds. */
export class LeaseTable {
  readonly #max: number;
  /** In order of arrival. */
  #entries = new Map<string, Entry>();
  /** Withdrawn leases, with the time until which a late announcement of theirs is ignored. */
  readonly #tombstones = new Map<string, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** @param isOldest whether an unknown lease counts as the first that arrived */
  heard(lease: Lease, now: number, isOldest = false): Heard {
    const key = lease.lease;
    if (this.#tombstones.has(key)) return "ignored";
    const known = this.#entries.get(key);
    if (known === undefined && this.#entries.size >= this.#max) return "full";
    const print = JSON.stringify(lease.instance);
    const entry = { lease, print, expiresAt: now + lease.ttlMs };
    if (known === undefined && isOldest) this.#entries = new Map([[key, entry], ...this.#entries]);
    else this.#entries.set(key, entry);
    return known?.print === print ? "renewed" : "changed";
  }

  instanceOf(lease: string): ServiceInstance | undefined {
    return this.#entries.get(lease)?.lease.instance;
  }

  /** Removes a withdrawn lease. Returns whether it was listed. */
  left(lease: string, now: number): boolean {
    const known = this.#entries.get(lease);
    // A goodbye can arrive before a delayed answer with the same lease, so unknown leases get a tombstone, too.
    if (this.#tombstones.size < this.#max) this.#tombstones.set(lease, now + (known?.lease.ttlMs ?? 60_000));
    return this.#entries.delete(lease);
  }

  /** Removes expired leases. Returns whether there were any. */
  expire(now: number): boolean {
    let expired = false;
    for (const [key, { expiresAt }] of this.#entries) {
      if (expiresAt <= now) expired = this.#entries.delete(key);
    }
    for (const [key, until] of this.#tombstones) {
      if (until <= now) this.#tombstones.delete(key);
    }
    return expired;
  }

  /** Time at which the next lease expires. */
  get expiresAt(): number {
    let first = Infinity;
    for (const { expiresAt } of this.#entries.values()) first = Math.min(first, expiresAt);
    return first;
  }

  get leases(): Lease[] {
    return [...this.#entries.values()].map(({ lease }) => lease);
  }

  /**
   * The latest lease first, because core lists the first of several instances with one endpoint or id: after a crash and
   * restart, the old lease lasts until it expires.
   */
  get instances(): ServiceInstance[] {
    return this.leases.reverse().map(({ instance }) => instance);
  }
}
