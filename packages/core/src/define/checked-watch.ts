import { DiscoveryError, failure, toDiscoveryError } from "../contract/discovery-error.js";
import type { Listing } from "../contract/service-discovery.js";
import { sameListing } from "../listings/listing.js";
import { openScope } from "../runtime/abort.js";
import { type Clock, sleep } from "../runtime/clock.js";
import type { Random } from "../runtime/random.js";
import type { SessionRequest } from "./discovery-definition.js";

/** A watch gets this share of `checkMs` to deliver what a lookup has found. A failed lookup is repeated after twice that. */
const GRACE = 0.1;

export interface WatchContext extends SessionRequest {
  readonly name: string;
  readonly checkMs: number;
  readonly clock: Clock;
  readonly random: Random;
  /** Runs one watch until it ends, or until its signal aborts. */
  readonly watch: (signal: AbortSignal, onListing: (listing: Listing) => void) => Promise<void>;
  readonly lookup: (request: SessionRequest) => Promise<Listing>;
  readonly emit: (listing: Listing) => void;
}

/**
 * Checks a quiet watch against a lookup. A server that is cut off from its peers keeps its connections open and sends
 * nothing, which looks like a service without changes. If the lookup differs, it counts, and the watch starts again.
 */
export class CheckedWatch {
  readonly #context: WatchContext;
  /** The last listing that the subscriber got, and the last that a watch sent. They differ after a missed change. */
  #current: Listing | undefined;
  #watched: Listing | undefined;
  #changes = 0;
  #changedAt = -Infinity;
  /** What has been reported since a watch last delivered a change. */
  readonly #reported = new Set<string>();

  constructor(context: WatchContext) {
    this.#context = context;
  }

  /** Settles like a watch. Also rejects if two lookups in a row fail. */
  async run(): Promise<void> {
    const { emit, name, signal, watch } = this.#context;
    while (!signal.aborted) {
      const scope = openScope(signal);
      const watching = watch(scope.signal, (listing) => this.#see(listing));
      // After an abort, the watch gets the time to clean up.
      const checking = this.#untilMissed(scope.signal).then(async (missed) => missed ?? (await watching));
      const missed = await Promise.race([watching, checking]).finally(scope.close);
      if (!missed) return;
      this.#current = missed;
      emit(missed);
      const what = "a lookup has found a change that the watch has missed, so the watch starts again.";
      this.#report(failure(name, "UNAVAILABLE", `${what} Check whether a server of the registry is cut off.`));
    }
  }

  #see(listing: Listing): void {
    const [current, watched] = [this.#current, this.#watched];
    const isChange = current === undefined || !sameListing(listing, current);
    // Ignore the listing that a lookup has already corrected, because a new watch can reach the same stale server.
    if (isChange && watched && watched !== current && sameListing(listing, watched)) return;
    this.#current = this.#watched = listing;
    if (isChange) {
      this.#changes++;
      this.#changedAt = this.#context.clock.now();
      this.#reported.clear();
    }
    this.#context.emit(listing);
  }

  /** Resolves with a listing that the watch has not delivered, or with undefined after an abort. */
  async #untilMissed(signal: AbortSignal): Promise<Listing | undefined> {
    const { checkMs, clock, random } = this.#context;
    // A tenth of jitter, because all nodes have seen the last change at the same time.
    const quietMs = checkMs * (1 - 0.1 * random());
    for (let since = clock.now(); !signal.aborted;) {
      const changes = this.#changes;
      const isQuiet = () => changes === this.#changes && !signal.aborted;
      await sleep(clock, Math.max(0, since + quietMs - clock.now()), signal);
      const current = this.#current;
      const found = current && (await this.#lookUp(signal, isQuiet));
      if (current && found && !sameListing(found, current)) {
        await sleep(clock, GRACE * checkMs, signal);
        if (isQuiet()) return found;
      }
      since = isQuiet() ? clock.now() : this.#changedAt;
    }
    return undefined;
  }

  /** Reads the listing. Undefined if the watch has delivered a change meanwhile, or the lookup reports `UNAVAILABLE`. */
  async #lookUp(signal: AbortSignal, isQuiet: () => boolean): Promise<Listing | undefined> {
    const { checkMs, clock, lookup, name } = this.#context;
    let isTrusted = true;
    // The watch itself reports other problems, such as malformed records.
    const report = (problem: DiscoveryError) => {
      if (problem.code !== "UNAVAILABLE") return;
      isTrusted = false;
      this.#report(problem);
    };
    for (let attempt = 1; isQuiet(); attempt++) {
      try {
        const found = await lookup({ signal, report });
        return isTrusted ? found : undefined;
      } catch (cause) {
        const { code, message, retryable } = toDiscoveryError(cause, name);
        const why = `${message.replace(/\.$/, "")}. The listing may be stale.`;
        if (attempt > 1 && isQuiet()) throw new DiscoveryError(code, why, { adapter: name, cause, retryable });
        await sleep(clock, 2 * GRACE * checkMs, signal);
      }
    }
    return undefined;
  }

  #report(problem: DiscoveryError): void {
    if (!this.#reported.has(problem.message)) this.#context.report(problem);
    this.#reported.add(problem.message);
  }
}
