import { type DiscoveryError, failure } from "../contract/discovery-error.js";
import type { Listing, ServiceInstance } from "../contract/service-discovery.js";
import { endpointKey, normalizeListing, toInstance } from "../listings/listing.js";
import { removalEntries, removedFrom } from "../listings/removal.js";
import type { Clock } from "../runtime/clock.js";
import { DeadlineTimer } from "../runtime/deadline-timer.js";
import { byReadiness } from "./readiness.js";

/** Instances that vanish within this time count as one loss, in milliseconds. Their records expire one by one. */
const TOGETHER_MS = 5_000;

export const DEFAULT_GRACE_MS = 30_000;

export interface DoubtContext {
  /** Of the discovery. */
  readonly name: string;
  readonly clock: Clock;
  readonly graceMs: number;
  readonly report: (problem: DiscoveryError) => void;
  /** Gets each listing, with the doubted instances. */
  readonly publish: (listing: Listing) => void;
}

/** Keeps the instances of a listing that has suddenly lost most of them, until they return or the grace time ends. */
export class DoubtedLosses {
  readonly #context: DoubtContext;
  readonly #timer: DeadlineTimer;
  #latest: Listing = [];
  /** The ready instances of listings that were replaced lately, without those that a later one has outgrown. */
  #earlier: { listing: Listing; readonly replacedAt: number }[] = [];
  /** By address. */
  readonly #doubted = new Map<string, { readonly instance: ServiceInstance; until: number }>();
  /** With so many ready instances, the doubted ones have been replaced. */
  #fullSize = 0;
  #lostAt = 0;
  #isHeld = false;

  constructor(context: DoubtContext) {
    this.#context = context;
    this.#timer = new DeadlineTimer(context.clock, () => this.#publish());
  }

  /** Takes a listing of a discovery that works, and publishes it with the doubted instances. */
  see(listing: Listing): void {
    const until = this.#context.clock.now() + this.#context.graceMs;
    if (this.#isHeld) for (const doubted of this.#doubted.values()) doubted.until = until;
    this.#isHeld = false;
    if (listing !== this.#latest && this.#context.graceMs > 0) this.#compare(listing);
    this.#latest = listing;
    this.#publish();
  }

  /** Keeps the doubted instances while the discovery fails, because they cannot return then. Their grace time begins again when it works. */
  hold(last: Listing): void {
    this.#isHeld = true;
    this.#latest = last;
    this.#publish();
  }

  stop(): void {
    this.#timer.stop();
  }

  #compare(listing: Listing): void {
    const { clock, graceMs, name, report } = this.#context;
    const now = clock.now();
    const { gone, serving } = removedFrom(listing);
    const drained = new Set([...byReadiness(listing).others, ...gone, ...serving].map(endpointKey));
    if (this.#doubted.size > 0) {
      for (const key of [...listing.map(endpointKey), ...drained]) this.#doubted.delete(key);
      if (byReadiness(listing).ready.length >= this.#fullSize) this.#doubted.clear();
    }
    const before = this.#largestBefore(drained, now);
    const isSameLoss = this.#doubted.size > 0 && now - this.#lostAt <= TOGETHER_MS;
    if (2 * listing.length >= before.length && !isSameLoss) return;

    const isNews = this.#doubted.size === 0;
    const listed = new Set(listing.map(endpointKey));
    const lost = before.filter((instance) => !listed.has(endpointKey(instance)));
    for (const { metadata, ...rest } of lost) {
      const instance = toInstance({ ...rest, metadata: { ...metadata, doubted: "true" } });
      this.#doubted.set(endpointKey(instance), { instance, until: now + graceMs });
    }
    this.#fullSize = Math.max(isNews ? 0 : this.#fullSize, before.length);
    this.#earlier = [];
    if (lost.length > 0) this.#lostAt = now;
    if (!isNews) return;
    const what = `${lost.length} of ${before.length} instances have vanished together, and are kept for ${graceMs} ms`;
    report(
      failure(name, "UNAVAILABLE", `${what}. Unless they were stopped, check whether the registry has lost data.`),
    );
  }

  /** @param drained the addresses of instances that are not ready or were removed on purpose, which are no loss */
  #largestBefore(drained: ReadonlySet<string>, now: number): Listing {
    const latest = byReadiness(this.#latest).ready;
    this.#earlier = this.#earlier
      .filter((each) => now - each.replacedAt <= TOGETHER_MS && each.listing.length > latest.length)
      .concat({ listing: latest, replacedAt: now });
    for (const each of drained.size > 0 ? this.#earlier : []) {
      each.listing = each.listing.filter((instance) => !drained.has(endpointKey(instance)));
    }
    return this.#earlier.reduce((one, other) => (other.listing.length > one.listing.length ? other : one)).listing;
  }

  #publish(): void {
    const now = this.#context.clock.now();
    for (const [key, { until }] of this.#isHeld ? [] : this.#doubted) {
      if (until <= now) this.#doubted.delete(key);
      else this.#timer.ringBy(until);
    }
    const doubted = Array.from(this.#doubted.values(), ({ instance }) => instance);
    const { name, publish } = this.#context;
    if (doubted.length === 0) publish(this.#latest);
    else publish(normalizeListing([...this.#latest, ...doubted, ...removalEntries(this.#latest)], { name }));
  }
}
