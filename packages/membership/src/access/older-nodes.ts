import type { Clock, Endpoint, Listing, ServiceDiscovery, ServiceInstance } from "@rollcall/core";
import type { Logger } from "../logging/logger.js";
import { addressKey } from "../members/node.js";
import { SharedRequest } from "./shared-request.js";

/** Part of the announcement of each node that reads the access record. */
export const READS_ACCESS = Object.freeze({ access: "1" });

export interface OlderNodesContext {
  readonly discovery: ServiceDiscovery;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isMember: (nodeId: string) => boolean;
}

/**
 * Which nodes cannot prove a generated secret, according to the backend. Only a process with the credentials of the
 * database can be listed there, so the word of a peer counts for nothing.
 */
export class OlderNodes {
  readonly #clock: Clock;
  readonly #isMember: (nodeId: string) => boolean;
  readonly #lookup: SharedRequest;
  #listing: Listing = [];
  /** Whether each member that has left the listing was listed as older, by node id. */
  readonly #unlisted = new Map<string, boolean>();

  constructor({ clock, discovery, isMember, logger }: OlderNodesContext) {
    const lookUp = async (signal: AbortSignal) => this.listed(await discovery.lookup({ signal }));
    this.#clock = clock;
    this.#isMember = isMember;
    // The subscription of the join scheduler reports an outage.
    this.#lookup = new SharedRequest(clock, lookUp, (err) => logger.debug({ err }, "cannot look for older nodes"));
  }

  /**
   * Takes a new listing, and remembers the members that it lacks. A node ends its announcement before it hands over, and
   * an outage of the database ends all announcements.
   */
  listed(listing: Listing): void {
    const ids = new Set(listing.map(({ id }) => id));
    for (const instance of this.#listing) {
      if (instance.id !== undefined && !ids.has(instance.id)) this.#unlisted.set(instance.id, isOlder(instance));
    }
    for (const id of this.#unlisted.keys()) if (ids.has(id) || !this.#isMember(id)) this.#unlisted.delete(id);
    this.#listing = listing;
  }

  /** Whether a member is older, or was while it was listed. */
  get includeMember(): boolean {
    const isListed = this.#listing.some((instance) => isOlder(instance) && this.#isMember(instance.id ?? ""));
    return isListed || [...this.#unlisted].some(([id, wasOlder]) => wasOlder && this.#isMember(id));
  }

  /** Undefined if this node has not seen the member leave the listing. */
  had(nodeId: string): boolean | undefined {
    return this.#unlisted.get(nodeId);
  }

  /** Undefined if the node is not listed. */
  has(nodeId: string): boolean | undefined {
    const instance = this.#listing.find(({ id }) => id === nodeId);
    return instance && isOlder(instance);
  }

  /** Undefined if the address is not listed. */
  hasAt(endpoint: Endpoint): boolean | undefined {
    const key = addressKey(endpoint);
    const instance = this.#listing.find((each) => addressKey(each) === key);
    return instance && isOlder(instance);
  }

  /** Waits until a node is listed. A node that starts dials while its announcement is on the way. */
  async lookFor(nodeId: string, withinMs: number): Promise<void> {
    const until = this.#clock.now() + withinMs;
    while (this.has(nodeId) === undefined && this.#clock.now() < until) {
      if (!(await this.#lookup.next(until - this.#clock.now()))) return;
    }
  }

  stop(): void {
    this.#lookup.stop();
  }
}

function isOlder(instance: ServiceInstance): boolean {
  return instance.metadata?.access === undefined;
}
