import {
  type Clock,
  type DiscoveryError,
  detached,
  type Endpoint,
  formatEndpoint,
  type Listing,
  type ServiceDiscovery,
  type SupervisedDiscovery,
  supervise,
  type Timer,
  toDiscoveryError,
} from "@rollcall/core";
import type { Report } from "./grpc-module.js";

/** Where the calls of a service go, or why they fail. `endpoints` is never empty. */
export type Resolution = { readonly endpoints: readonly Endpoint[] } | { readonly failure: string };

export interface WatchSettings {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly report: Report;
}

/** Shares one subscription among the channels of a service. It is open while at least one channel follows it. */
export class ServiceWatch {
  readonly #discovery: SupervisedDiscovery;
  readonly #settings: WatchSettings;
  readonly #followers = new Set<() => void>();
  #close: (() => void) | undefined;
  #resolution: Resolution | undefined;

  constructor(discovery: ServiceDiscovery, settings: WatchSettings) {
    this.#discovery = supervise(discovery, { clock: settings.clock });
    this.#settings = settings;
  }

  /** Undefined until the discovery has listed, failed or timed out. The same object until it changes. */
  get resolution(): Resolution | undefined {
    return this.#resolution;
  }

  /** Calls `onChange` after each change of {@link resolution}. Returns a function that ends this. */
  follow(onChange: () => void): () => void {
    this.#followers.add(onChange);
    // The subscription outlives the call that wakes the channel.
    this.#close ??= detached(() => this.#open());
    return () => {
      if (!this.#followers.delete(onChange) || this.#followers.size > 0) return;
      this.#close?.();
      this.#close = undefined;
      this.#resolution = undefined;
    };
  }

  #open(): () => void {
    const discovery = this.#discovery;
    const { clock, timeoutMs, report } = this.#settings;
    const closed = new AbortController();
    const { signal } = closed;
    let isFailing = false;

    /** The last listing counts at any age, also one from before the channels were idle. */
    const fallBack = (why: string) => {
      const { listing } = discovery.status;
      this.#publish(listing ? resolutionOf(listing, discovery.name) : { failure: why });
    };
    const fail = (error: DiscoveryError) => {
      timer.cancel();
      fallBack(`${error.code}: ${error.message}`);
      if (!isFailing) report(error);
      isFailing = true;
    };
    const readStatus = () => {
      const { state, listing, failures, lastError } = discovery.status;
      if (state === "live" && listing) {
        timer.cancel();
        isFailing = false;
        this.#publish(resolutionOf(listing, discovery.name));
      } else if (failures > 0 && lastError) fail(lastError);
    };
    // The session continues, because a slow discovery would never finish if it had to start again.
    const timer: Timer = clock.schedule(timeoutMs, () =>
      fallBack(`TIMED_OUT: ${discovery.name}: no listing within ${timeoutMs} ms.`),
    );
    const unwatch = discovery.watchStatus(readStatus);
    const subscribe = async () => {
      for await (const _listing of discovery.subscribe({ signal, report })) if (!signal.aborted) readStatus();
    };
    subscribe().catch((error: unknown) => {
      if (!signal.aborted) fail(toDiscoveryError(error, discovery.name));
    });
    return () => {
      timer.cancel();
      unwatch();
      closed.abort();
    };
  }

  /** grpc-js rebuilds its balancer for each result, so changes of order, ids and metadata are not passed on. */
  #publish(resolution: Resolution): void {
    if (this.#resolution && keyOf(this.#resolution) === keyOf(resolution)) return;
    this.#resolution = resolution;
    for (const onChange of this.#followers) onChange();
  }
}

/** A cluster needs instances that are not ready, so adapters list them with the metadata `ready: "false"`. */
function resolutionOf(listing: Listing, name: string): Resolution {
  const ready = listing.filter(({ metadata }) => metadata?.ready !== "false");
  if (ready.length > 0) return { endpoints: ready.map(({ host, port }) => ({ host, port })) };
  if (listing.length === 0) return { failure: `${name} lists no instance.` };
  return { failure: `${name} lists no instance that is ready, and ${listing.length} not ready.` };
}

function keyOf(resolution: Resolution): string {
  return "failure" in resolution ? resolution.failure : resolution.endpoints.map(formatEndpoint).sort().join();
}
