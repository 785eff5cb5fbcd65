import type { Clock, Endpoint, Listing, ServiceDiscovery, ServiceInstance } from "@rollcall/core";
import type { Logger } from "../logging/logger.js";
import { addressKey } from "../members/node.js";
import { SharedRequest } from "./shared-request.js";

/** Part of the announcement of each node that reads the access record. */
export const READS_ACCESS = Object.freeze({ access: "1" });

/**
 * Which nodes cannot prove a generated secret, according to the backend. Only a process with the credentials of the
 * database can be listed there, so the word of a peer counts for nothing.
 */
export class OlderNodes {
  listing: Listing = [];
  readonly #clock: Clock;
  readonly #lookup: SharedRequest;

  constructor(discovery: ServiceDiscovery, clock: Clock, logger: Logger) {
    const lookUp = async (signal: AbortSignal) => {
      this.listing = await discovery.lookup({ signal });
    };
    this.#clock = clock;
    // The subscription of the join scheduler reports an outage.
    this.#lookup = new SharedRequest(clock, lookUp, (err) => logger.debug({ err }, "cannot look for older nodes"));
  }

  /** Undefined if the node is not listed. */
  has(nodeId: string): boolean | undefined {
    return isOlder(this.listing.find(({ id }) => id === nodeId));
  }

  /** Undefined if the address is not listed. */
  hasAt(endpoint: Endpoint): boolean | undefined {
    const key = addressKey(endpoint);
    return isOlder(this.listing.find((each) => addressKey(each) === key));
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

function isOlder(instance: ServiceInstance | undefined): boolean | undefined {
  return instance && instance.metadata?.access === undefined;
}
