import type { Endpoint, Listing, ServiceInstance } from "@rollcall/core";
import { addressKey } from "../members/node.js";

/** Part of the announcement of each node that reads the access record. */
export const READS_ACCESS = Object.freeze({ access: "1" });

/**
 * Knows which nodes use the discovery of the backend without the backend itself, as in the deploy that adds a backend.
 * Such a node cannot prove the generated secret.
 *
 * The listing is the evidence, because only a process with the credentials of the database can be listed there. What a
 * peer says of itself does not count.
 */
export class NodesWithoutBackend {
  readonly #isMember: (nodeId: string) => boolean;
  #listing: Listing = [];
  /** Whether each member that has left the listing was listed without the backend, by node id. */
  readonly #unlisted = new Map<string, boolean>();

  constructor(isMember: (nodeId: string) => boolean) {
    this.#isMember = isMember;
  }

  /**
   * Takes a new listing, and remembers the members that it lacks. A node ends its announcement before it hands over, and
   * an outage of the database ends all announcements.
   */
  listed(listing: Listing): void {
    const ids = new Set(listing.map(({ id }) => id));
    for (const instance of this.#listing) {
      if (instance.id !== undefined && !ids.has(instance.id)) this.#unlisted.set(instance.id, lacksBackend(instance));
    }
    for (const id of this.#unlisted.keys()) if (ids.has(id) || !this.#isMember(id)) this.#unlisted.delete(id);
    this.#listing = listing;
  }

  /** Whether a member lacks the backend, or did while it was listed. */
  get includeMember(): boolean {
    const isListed = this.#listing.some((instance) => lacksBackend(instance) && this.#isMember(instance.id ?? ""));
    return isListed || [...this.#unlisted].some(([id, lacked]) => lacked && this.#isMember(id));
  }

  /** Undefined if this node has not seen the member leave the listing. */
  had(nodeId: string): boolean | undefined {
    return this.#unlisted.get(nodeId);
  }

  /** Undefined if the node is not listed. */
  has(nodeId: string): boolean | undefined {
    const instance = this.#listing.find(({ id }) => id === nodeId);
    return instance && lacksBackend(instance);
  }

  /** Undefined if the address is not listed. */
  hasAt(endpoint: Endpoint): boolean | undefined {
    const key = addressKey(endpoint);
    const instance = this.#listing.find((each) => addressKey(each) === key);
    return instance && lacksBackend(instance);
  }
}

function lacksBackend(instance: ServiceInstance): boolean {
  return instance.metadata?.access === undefined;
}
