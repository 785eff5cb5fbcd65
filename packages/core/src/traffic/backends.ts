import { type DiscoveryError, failure } from "../contract/discovery-error.js";
import { formatEndpoint } from "../contract/endpoint.js";
import type { Listing, ServiceInstance } from "../contract/service-discovery.js";
import type { Clock } from "../runtime/clock.js";
import { type Random, systemRandom } from "../runtime/random.js";
import { Backend, type InstanceStatus } from "./backend.js";
import { Chooser } from "./choice/chooser.js";
import type { Outcome } from "./choice/health.js";
import { Level } from "./choice/level.js";
import { RecentCalls } from "./choice/recent-calls.js";
import type { LoadRules } from "./choice/rotation.js";
import type { PreferOptions } from "./prefer.js";

/** Twice its share is the most that an instance gets from least request with two choices, in Envoy and gRPC. */
const LOAD_RULES: LoadRules = { overload: 1.25, maxShare: 2, prefersIdle: false };
/** Keeps the time between two turns finite. */
const MIN_WEIGHT = 1e-12;
const REPORT_INTERVAL_MS = 60_000;

export interface PickRules extends PreferOptions {
  /** The name of the discovery. */
  readonly name: string;
  readonly clock: Clock;
  readonly random?: Random | undefined;
  /** Must not throw. */
  readonly report: (problem: DiscoveryError) => void;
}

/** The instances of a service, ranked by their metadata for a {@link Chooser}. */
export class Backends {
  readonly #rules: PickRules;
  readonly #random: Random;
  readonly #isConnected: (address: string) => boolean;
  readonly #chooser: Chooser<Backend>;
  readonly #recent = new RecentCalls();
  readonly #byAddress = new Map<string, Backend>();
  /** Saves reading an instance again that has not changed. */
  readonly #byInstance = new Map<ServiceInstance, Backend>();
  #priorities = new Map<number, { readonly weighted: Level; readonly spare: Level }>();
  #listings = 0;

  constructor(rules: PickRules, isConnected: (address: string) => boolean = () => true) {
    const { clock, minReady = 1, random = systemRandom } = rules;
    this.#rules = rules;
    this.#random = random;
    this.#isConnected = isConnected;
    this.#chooser = new Chooser({ ...LOAD_RULES, clock, minReady, random, onEjected: (each) => this.#report(each) });
  }

  set(ready: Listing): void {
    const listing = ++this.#listings;
    const backends = ready.map((instance) => this.#byInstance.get(instance) ?? this.#read(instance));
    for (const backend of backends) backend.listing = listing;
    for (const backend of this.#byAddress.values()) if (backend.listing !== listing) this.#remove(backend);
    const groups = [...Map.groupBy(backends, ({ priority }) => priority)].sort(([a], [b]) => a - b);
    this.#priorities = new Map(groups.map(([priority, group]) => [priority, this.#rank(priority, group)]));
    const levels = [...this.#priorities.values()];
    this.#chooser.levels = [...levels.map(({ weighted }) => weighted), ...levels.map(({ spare }) => spare)];
  }

  /** Must be called when `isConnected` may have another result. */
  connectionChanged(address: string): void {
    const backend = this.#byAddress.get(address);
    if (backend !== undefined) this.#place(backend);
  }

  /** @param isAllowed for a further attempt of a call @returns undefined if no connected instance is allowed */
  pick(isAllowed?: (backend: Backend) => boolean): Backend | undefined {
    this.#recent.expire(this.#rules.clock.now());
    return this.#chooser.pick(true, isAllowed);
  }

  /** Counts a call. @returns the function that ends it. Only its first call counts */
  begin(backend: Backend): (outcome: Outcome) => void {
    const ticket = this.#chooser.began(backend);
    const release = this.#recent.begin(backend);
    const { clock, zone } = this.#rules;
    const begunAt = zone ? clock.now() : 0;
    let hasEnded = false;
    return (outcome) => {
      if (hasEnded) return;
      hasEnded = true;
      release();
      this.#chooser.ended(backend, ticket, outcome);
      if (zone && outcome === "ok") this.#chooser.took(backend, clock.now() - begunAt);
    };
  }

  explain(): InstanceStatus[] {
    this.#recent.expire(this.#rules.clock.now());
    const listed = [...this.#byAddress.values()].filter(({ locality }) => locality !== undefined);
    return listed.map((backend) => {
      const { address, health, load } = backend;
      const ejectedForMs = Math.ceil(this.#chooser.ejectedForMs(backend));
      return { address, load, failures: health.failures, isDoubted: health.isDoubted, ejectedForMs };
    });
  }

  #read(instance: ServiceInstance): Backend {
    const address = formatEndpoint(instance);
    const backend = this.#byAddress.get(address) ?? new Backend(address, instance);
    this.#byInstance.delete(backend.instance);
    this.#byInstance.set(instance, backend);
    this.#byAddress.set(address, backend);
    if (backend.listed(instance)) this.#chooser.pardon(backend);
    return backend;
  }

  #remove(backend: Backend): void {
    backend.locality = undefined;
    this.#place(backend);
    // An instance may return while its calls are still in flight.
    if (backend.load > 0) return;
    this.#byAddress.delete(backend.address);
    this.#byInstance.delete(backend.instance);
  }

  #rank(priority: number, backends: readonly Backend[]) {
    const { zone } = this.#rules;
    const levels = this.#priorities.get(priority) ?? {
      weighted: new Level(false, this.#random()),
      spare: new Level(true, this.#random()),
    };
    // In SRV records, a priority whose weights are all 0 has equal ones.
    const hasWeights = backends.some(({ listedWeight }) => listedWeight > 0);
    const zones = new Set<string | undefined>();
    for (const backend of backends) {
      const level = hasWeights && backend.listedWeight === 0 ? levels.spare : levels.weighted;
      if (zone && !level.isSpare) zones.add(backend.zone);
      backend.locality = zone && backend.zone === zone ? level.near : level.far;
      this.#place(backend);
    }
    levels.weighted.zones = zones.size;
    return levels;
  }

  #place(backend: Backend): void {
    const place = this.#isConnected(backend.address) ? backend.locality : undefined;
    this.#chooser.place(backend, place, Math.max(MIN_WEIGHT, backend.listedWeight || 1));
  }

  #report(backend: Backend): void {
    const { clock, name, report } = this.#rules;
    const { address, health, locality } = backend;
    // The loss of a doubted instance has been reported.
    if (health.isDoubted || locality === undefined || clock.now() < backend.reportedAt + REPORT_INTERVAL_MS) return;
    backend.reportedAt = clock.now();
    const what = `${address} is ejected, because ${health.failures} calls in a row have failed`;
    report(failure(name, "UNAVAILABLE", `${what}. It is tried again in ${health.outMs} ms. Look at its log.`));
  }
}
