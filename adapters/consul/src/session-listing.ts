import type { Clock, InstanceLike } from "@rollcall/core";
import { RecentRemovals, removed } from "@rollcall/core/adapter";
import { createdAt, healthOf, healthyAmong, latestFirst, readEntry } from "./health-entry.js";

/** Turns the responses of one session into listings, and tells removals from lost data. */
export class SessionListing {
  readonly #passingOnly: boolean;
  readonly #removals: RecentRemovals;
  /** The Raft indexes of the registrations in the last response. */
  #registrations = new Set<number>();

  constructor(passingOnly: boolean, clock: Clock) {
    this.#passingOnly = passingOnly;
    this.#removals = new RecentRemovals(clock);
  }

  /** @param isContinuous whether the index has grown since the last response, and no entry is hidden by an ACL */
  read(response: readonly unknown[], isContinuous: boolean): InstanceLike[] {
    const entries = latestFirst(response);
    const before = this.#registrations;
    this.#registrations = new Set(entries.map(createdAt));
    // After a restore, a blocking query returns with the next write, which shows old or repeated registrations.
    const isDeregistration = isContinuous && entries.every((entry) => before.has(createdAt(entry)));
    const listed = new Set(this.#passingOnly ? healthyAmong(entries) : entries);
    const expired = new Set<InstanceLike>();
    const instances = entries.map((entry) => {
      const instance = readEntry(entry);
      if (listed.has(entry)) return instance;
      if (healthOf(entry) !== "expired") return removed(instance);
      expired.add(instance);
      return instance;
    });
    return this.#removals.follow(instances, isDeregistration).filter((instance) => !expired.has(instance));
  }
}
