import type { JoinExplanation } from "@rollcall/join/scheduler";

type Endpoints = JoinExplanation["endpoints"];

/** How long an address can be listed before its node responds, in milliseconds. */
const PATIENCE_MS = 60_000;

interface ListedAddress {
  readonly since: number;
  /** `known`: it has led to this node or to a member, so a later failure is a leave or a crash. */
  state: "unknown" | "warned" | "known";
}

/** The listed addresses that have never led to this node or to a member. An address that leaves the listing is forgotten. */
export class UnknownAddresses {
  #listed = new Map<string, ListedAddress>();

  has(state: ListedAddress["state"]): boolean {
    return [...this.#listed.values()].some((address) => address.state === state);
  }

  update(endpoints: Endpoints, now: number): void {
    const before = this.#listed;
    this.#listed = new Map();
    for (const { endpoint, listed, state } of endpoints) {
      if (!listed) continue;
      this.#listed.set(endpoint, before.get(endpoint) ?? { since: now, state: "unknown" });
      if (state === "self" || state === "joined") this.know(endpoint);
    }
  }

  know(endpoint: string): void {
    const address = this.#listed.get(endpoint);
    if (address !== undefined) address.state = "known";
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
