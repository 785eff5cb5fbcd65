import type { Listing, ServiceInstance } from "../contract/service-discovery.js";
import type { Outcome } from "./choice/health.js";
import type { Upstream } from "./upstream.js";
import { type PickRules, Upstreams } from "./upstreams.js";

/** A snapshot of an {@link Upstream}. */
class Backend {
  readonly address: string;
  readonly instance: ServiceInstance;
  readonly weight: number;
  readonly inFlight: number;
  readonly isFailing: boolean;
  readonly hasFailed: boolean;
  /** Like `outUntil`, it is only part of the released type. */
  readonly credit: number = 0;
  readonly outUntil: number = 0;
  readonly listed: (instance: ServiceInstance) => void;
  readonly begin: () => (outcome: Outcome) => void;

  constructor(upstream: Upstream, all: Upstreams) {
    this.address = upstream.address;
    this.instance = upstream.instance;
    this.weight = upstream.weight;
    this.inFlight = upstream.load;
    this.isFailing = upstream.health.outMs > 0;
    this.hasFailed = upstream.health.failures > 0;
    this.listed = (instance) => upstream.listed(instance);
    this.begin = () => all.begin(upstream);
  }
}

/** {@link Upstreams} for earlier releases of `@rollcall/grpc`. */
export class Backends {
  readonly #all: Upstreams;

  constructor(rules: PickRules) {
    this.#all = new Upstreams({ ...rules, report: undefined });
  }

  set(ready: Listing): void {
    this.#all.set(ready);
  }

  pick(isAllowed: (backend: Backend) => boolean): Backend | undefined {
    const upstream = this.#all.pick((each) => isAllowed(new Backend(each, this.#all)));
    return upstream && new Backend(upstream, this.#all);
  }
}
