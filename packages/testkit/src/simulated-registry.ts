import {
  type Announcer,
  type Clock,
  type DefinedDiscovery,
  DiscoveryError,
  defineDiscovery,
  type InstanceLike,
  type Listing,
  type ListingChannel,
  listingChannel,
  type Random,
  type ServiceInstance,
  sleep,
  type Timer,
} from "@rollcall/core";
import { instanceKey, normalizeListing } from "@rollcall/core/internal";
import { type Latency, type LatencyOption, toLatency } from "./latency.js";
import type { Undo } from "./simulated-network.js";
import type { VirtualClock } from "./virtual-clock.js";

export interface SimulatedRegistryOptions {
  readonly clock: VirtualClock;
  readonly random: Random;
  /** The delay of an answer, and of a notification about a change. Default 1 to 50 ms. */
  readonly lagMs?: LatencyOption;
  /** How long an announced node stays listed after its last heartbeat. Default 10,000 ms. */
  readonly ttlMs?: number;
}

/** Computes a wrong listing from the correct one. */
export type Lie = (truth: Listing) => Iterable<InstanceLike>;

interface Watcher {
  readonly clock: Clock;
  readonly channel: ListingChannel;
  /** The next notification. It carries the listing at the time of its arrival. */
  pending: Timer | undefined;
}

const NAME = "simulated";

/** An invalid instance is a mistake in the test, so it throws. */
const READ = {
  name: NAME,
  report(problem: DiscoveryError) {
    throw problem;
  },
};

/**
 * A registry with the faults of real ones: it answers late, lists dead nodes until their registration expires, can
 * fail, and can return wrong listings. Each node needs its own {@link discovery}.
 */
export class SimulatedRegistry {
  readonly #clock: VirtualClock;
  readonly #random: Random;
  readonly #lag: Latency;
  readonly #ttlMs: number;
  readonly #records = new Map<string, { readonly instance: ServiceInstance; readonly expiry: Timer | undefined }>();
  readonly #watchers = new Set<Watcher>();
  #lie: Lie | undefined;
  #isDown = false;

  constructor(options: SimulatedRegistryOptions) {
    this.#clock = options.clock;
    this.#random = options.random;
    this.#lag = toLatency(options.lagMs ?? [1, 50]);
    this.#ttlMs = options.ttlMs ?? 10_000;
  }

  /** The current listing, including the effect of {@link lie}. */
  get listing(): Listing {
    const truth = normalizeListing(
      [...this.#records.values()].map(({ instance }) => instance),
      READ,
    );
    return this.#lie === undefined ? truth : normalizeListing(this.#lie(truth), READ);
  }

  /** Lists these instances, in addition to announced ones, until {@link unlist}. */
  list(...instances: InstanceLike[]): void {
    for (const instance of normalizeListing(instances, READ)) this.#put(instance, undefined);
    this.#notifyAll();
  }

  unlist(...instances: InstanceLike[]): void {
    for (const instance of normalizeListing(instances, READ)) this.#remove(instance);
    this.#notifyAll();
  }

  /** Replaces the listings from now on. Only the latest replacement applies. @returns a function that ends it */
  lie(lie: Lie): Undo {
    this.#lie = lie;
    this.#notifyAll();
    return () => {
      if (this.#lie !== lie) return;
      this.#lie = undefined;
      this.#notifyAll();
    };
  }

  /** Makes the registry unavailable: subscriptions and lookups fail. No registration expires meanwhile. */
  fail(): void {
    this.#isDown = true;
    for (const watcher of this.#watchers) this.#notify(watcher);
  }

  /** Makes the registry available again, with all its registrations. */
  recover(): void {
    this.#isDown = false;
  }

  /**
   * Creates the discovery of one node.
   *
   * @param clock the clock of the node's process, so that it receives nothing while frozen. Default: the shared clock
   */
  discovery(clock: Clock = this.#clock): DefinedDiscovery & Announcer {
    const random = this.#random;
    const answered = async (signal: AbortSignal) => {
      await sleep(clock, this.#lag(random), signal);
      if (this.#isDown) throw unavailable();
    };
    return defineDiscovery({
      checkMs: Infinity,
      name: NAME,
      clock,
      random,
      lookup: async ({ signal }) => {
        await answered(signal);
        return this.listing;
      },
      subscribe: ({ signal }) => {
        const channel = listingChannel(signal);
        const watcher: Watcher = { clock, channel, pending: undefined };
        this.#watchers.add(watcher);
        signal.addEventListener("abort", () => {
          watcher.pending?.cancel();
          this.#watchers.delete(watcher);
        });
        this.#notify(watcher);
        return channel;
      },
      announce: async (instance, { signal }) => {
        await answered(signal);
        void this.#keep(instance, clock, signal);
        return { withdraw: async () => this.unlist(instance) };
      },
    });
  }

  async #keep(instance: ServiceInstance, clock: Clock, signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await sleep(clock, this.#ttlMs / 3, signal)) {
      if (this.#isDown) continue;
      const isNew = !this.#records.has(instanceKey(instance));
      this.#put(instance, this.#ttlMs);
      if (isNew) this.#notifyAll();
    }
  }

  #put(instance: ServiceInstance, ttlMs: number | undefined): void {
    this.#remove(instance);
    const expire = () => {
      if (this.#isDown) return this.#put(instance, ttlMs);
      this.#remove(instance);
      this.#notifyAll();
    };
    const expiry = ttlMs === undefined ? undefined : this.#clock.schedule(ttlMs, expire);
    this.#records.set(instanceKey(instance), { instance, expiry });
  }

  #remove(instance: ServiceInstance): void {
    const key = instanceKey(instance);
    this.#records.get(key)?.expiry?.cancel();
    this.#records.delete(key);
  }

  #notifyAll(): void {
    if (!this.#isDown) for (const watcher of this.#watchers) this.#notify(watcher);
  }

  #notify(watcher: Watcher): void {
    watcher.pending ??= watcher.clock.schedule(this.#lag(this.#random), () => {
      watcher.pending = undefined;
      if (this.#isDown) watcher.channel.fail(unavailable());
      else watcher.channel.push(this.listing);
    });
  }
}

function unavailable(): DiscoveryError {
  return new DiscoveryError("UNAVAILABLE", `${NAME}: the registry is unavailable.`, { adapter: NAME });
}
