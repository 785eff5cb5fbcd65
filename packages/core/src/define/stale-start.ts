import { type DiscoveryError, toDiscoveryError } from "../contract/discovery-error.js";
import type { Listing } from "../contract/service-discovery.js";
import { after, type Clock } from "../runtime/clock.js";

/** A balancer waits 5 s for its first listing, and an election takes about as long. In milliseconds. */
const PATIENCE_MS = 2_000;

const isOutage = ({ code }: DiscoveryError) => code === "UNAVAILABLE" || code === "TIMED_OUT";

type Emit = (listing: Listing) => void;

/**
 * Yields a possibly stale listing if a discovery starts while its registry has no leader. A discovery that has had a
 * listing keeps it, because the stale listing may be older.
 */
export class StaleStart {
  readonly #clock: Clock;
  #hasListed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Settles like `session`, whose error says what is wrong. So a failure of `lookup` is not reported. */
  async run(session: (emit: Emit) => Promise<void>, lookup: () => Promise<Listing>, emit: Emit): Promise<void> {
    let isAsked = false;
    const list: Emit = (listing) => {
      this.#hasListed = true;
      stopWaiting();
      emit(listing);
    };
    const ask = async () => {
      if (isAsked || this.#hasListed) return;
      isAsked = true;
      const [found] = await Promise.allSettled([lookup()]);
      // Ignore an empty result, which may come from a server that has just started.
      if (found.status === "fulfilled" && found.value.length > 0 && !this.#hasListed) list(found.value);
    };
    const stopWaiting = after(this.#clock, PATIENCE_MS, () => void ask());
    try {
      await session(list);
    } catch (error) {
      if (isOutage(toDiscoveryError(error))) await ask();
      throw error;
    } finally {
      stopWaiting();
    }
  }
}
