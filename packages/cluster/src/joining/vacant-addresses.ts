import type { JoinExplanation } from "@rollcall/join/scheduler";

type Endpoints = JoinExplanation["endpoints"];

/** How long an address can be listed before its node responds, in milliseconds. */
const PATIENCE_MS = 60_000;
/** Number of members' addresses that are remembered. */
const REMEMBERED = 1_000;

interface ListedAddress {
  readonly since: number;
  /** `known`: it has led to this node or to a member, so a later failure is a leave or a crash. */
  state: "unknown" | "warned" | "known";
}

/** The listed addresses that have never led to this node or to a member. An address that leaves the listing is forgotten. */
export class UnknownAddresses {
  #listed = new Map<string, ListedAddress>();
  /** The addresses of the latest members. A member can come and go between two updates. */
  readonly #ofMembers = new Set<string>();

  has(state: ListedAddress["state"]): boolean {
    return [...this.#listed.values()].some((address) => address.state === state);
  }

  update(endpoints: Endpoints, now: number): void {
    const before = this.#listed;
    this.#listed = new Map();
    for (const { endpoint, listed, state } of endpoints) {
      if (!listed) continue;
      const address = before.get(endpoint) ?? { since: now, state: "unknown" };
      if (state === "self" || state === "joined" || this.#ofMembers.has(endpoint)) address.state = "known";
      this.#listed.set(endpoint, address);
    }
  }

  sawMember(endpoint: string): void {
    this.#ofMembers.delete(endpoint);
    this.#ofMembers.add(endpoint);
    if (this.#ofMembers.size > REMEMBERED) this.#ofMembers.delete(this.#ofMembers.values().next().value as string);
  }

  /** The addresses that have been listed for a minute, and are still not known. */
  overdue(endpoints: Endpoints, now: number): Endpoints {
    return endpoints.filter(({ endpoint, listed }) => {
      const address = this.#listed.get(endpoint);
      return listed && address !== undefined && address.state !== "known" && now >= address.since + PATIENCE_MS;
    });
  }

  areWarned(endpoints: Endpoints): boolean {
    return endpoints.every(({ endpoint }) => this.#listed.get(endpoint)?.state === "warned");
  }

  markWarned(endpoints: Endpoints): void {
    for (const { endpoint } of endpoints) {
      const address = this.#listed.get(endpoint);
      if (address?.state === "unknown") address.state = "warned";
    }
  }
}
