import type { ServiceInstance } from "../contract/service-discovery.js";
import type { Locality } from "./choice/level.js";
import { Candidate } from "./choice/rotation.js";
import { priorityOf, weightOf } from "./metadata.js";

/** How a balancer sees a ready instance. */
export interface InstanceStatus {
  readonly address: string;
  /** The calls in flight that count as its load. */
  readonly load: number;
  /** The number of its calls that have failed in a row. */
  readonly failures: number;
  /** Whether it has vanished from the listing, and is kept for `graceMs`. */
  readonly isDoubted: boolean;
  /** The rest of its ejection. 0 if it is not ejected. */
  readonly ejectedForMs: number;
}

/** One address, with what its latest listing says. */
export class Upstream extends Candidate {
  readonly address: string;
  instance: ServiceInstance;
  listedWeight = 1;
  priority = 0;
  zone: string | undefined;
  /** Undefined while it is not listed. */
  locality: Locality | undefined;
  /** The number of the latest listing that has it. */
  listing = 0;
  reportedAt = Number.NEGATIVE_INFINITY;

  constructor(address: string, instance: ServiceInstance) {
    super();
    this.address = address;
    this.instance = instance;
  }

  /** @returns whether it gets a fresh start, because it has restarted or is no longer doubted */
  listed(instance: ServiceInstance): boolean {
    const isDoubted = instance.metadata?.doubted === "true";
    const isFresh = (this.health.isDoubted && !isDoubted) || instance.id !== this.instance.id;
    this.health.isDoubted = isDoubted;
    this.instance = instance;
    this.listedWeight = weightOf(instance);
    this.priority = priorityOf(instance);
    this.zone = instance.metadata?.zone;
    return isFresh;
  }
}
