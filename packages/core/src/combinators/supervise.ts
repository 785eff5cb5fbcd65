import { type DiscoveryError, ended, requireOption, timedOut, toDiscoveryError } from "../contract/discovery-error.js";
import type { Listing, ServiceDiscovery } from "../contract/service-discovery.js";
import type { SessionRequest } from "../define/discovery-definition.js";
import { seriesReader } from "../define/series-reader.js";
import { readListing, sameWithRemovals } from "../listings/listing.js";
import { checkOptionNames } from "../options/options.js";
import { abortable, openScope, type Scope } from "../runtime/abort.js";
import { forEach } from "../runtime/async-iteration.js";
import { type Backoff, exponentialBackoff } from "../runtime/backoff.js";
import { after, type Clock, sleep, systemClock } from "../runtime/clock.js";
import { type ListingChannel, listingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";
import { systemRandom } from "../runtime/random.js";
import { type Combined, derive, type WaitingOptions } from "./combinator.js";
import { isSupervised, type Supervised, type SupervisionStatus } from "./supervision-status.js";

export interface SuperviseOptions extends WaitingOptions {
  /**
   * Milliseconds that a new session has for its first listing. After that it has failed (`TIMED_OUT`), so that a
   * connection that hangs is retried. Default: 30,000, or more if the discovery has a longer `timeoutMs`. `Infinity`
   * turns the limit off.
   */
  readonly firstListingMs?: number;
  /** Called after each change of the status. Must not throw. */
  readonly onChange?: (status: SupervisionStatus) => void;
}

export const SUPERVISE_OPTIONS = Object.freeze(["backoff", "firstListingMs", "onChange"] as const);

export type SupervisedDiscovery<D extends ServiceDiscovery = ServiceDiscovery> = Combined<D> & Supervised;

/** 0.5 s, 1 s, 2 s … 30 s, ± 20 %. */
export const DEFAULT_BACKOFF: Backoff = exponentialBackoff({ initialMs: 500, factor: 2, maxMs: 30_000 });

/**
 * Keeps a subscription open: it never fails and never ends. If a session fails or ends, a new one is opened with
 * backoff, and only the status shows it. Subscribers get a listing only if it has changed. The backoff starts again
 * after each session with a listing. Errors that are not retryable have the longest delay until the first listing, and
 * the ordinary backoff from then on: a server that starts or a token that has expired causes them, too.
 *
 * All subscribers share one session, and later ones start with the last valid listing. `lookup` and `announce` are
 * passed on unchanged. A discovery that is already supervised is returned itself, with `onChange` added.
 *
 * @throws DiscoveryError `INVALID_OPTION` for an unknown option
 */
export function supervise<D extends ServiceDiscovery>(
  discovery: D,
  options: SuperviseOptions = {},
): SupervisedDiscovery<D> {
  checkOptionNames("supervise", options, SUPERVISE_OPTIONS);
  requireOption("supervise", "firstListingMs", (options.firstListingMs ?? 0) >= 0, "at least 0");
  if (isSupervised(discovery)) {
    if (options.onChange) discovery.watchStatus(options.onChange);
    return discovery as unknown as SupervisedDiscovery<D>;
  }
  const supervisor = createSupervisor(discovery, options);
  const combined = derive(discovery, {
    // `undefined` selects the default.
    clock: options.clock as Clock,
    subscribe: supervisor.join,
  });
  return Object.defineProperties(combined, {
    status: { get: supervisor.status },
    watchStatus: { value: supervisor.watchStatus },
  }) as SupervisedDiscovery<D>;
}

/** Any backoff has its longest delay after that many failures. */
const MANY_FAILURES = 1e6;
const FIRST_LISTING_MS = 30_000;
/** Lets the timeout of the discovery come first, whose message says more. */
const MARGIN_MS = 5_000;

/** The timeout of a lookup. A combinator has none of its own, so the longest of its sources counts. */
function longestLookupMs({ sources = [], timeoutMs = 0 }: ServiceDiscovery & { sources?: ServiceDiscovery[] }): number {
  return sources.length > 0 ? Math.max(...sources.map(longestLookupMs)) : timeoutMs;
}

interface Subscriber extends SessionRequest {
  readonly channel: ListingChannel;
}

function createSupervisor(discovery: ServiceDiscovery, options: SuperviseOptions) {
  const { name } = discovery;
  const { clock = systemClock, random = systemRandom, backoff = DEFAULT_BACKOFF } = options;
  const { firstListingMs = Math.max(FIRST_LISTING_MS, longestLookupMs(discovery) + MARGIN_MS) } = options;
  const listeners = new Set<(status: SupervisionStatus) => void>();
  const subscribers = new Set<Subscriber>();
  /** Open while there are subscribers. */
  let run: Scope | undefined;
  let state: SupervisionStatus["state"] = "idle";
  let failures = 0;
  let listing: Listing | undefined;
  let lastError: DiscoveryError | undefined;
  /** Time since which the listing can be outdated. Only valid in other states than live. */
  let staleSince = 0;
  let liveSince = 0;
  let retryAt = 0;

  const status = (): SupervisionStatus => {
    const now = clock.now();
    const listingAgeMs = listing && (state === "live" ? 0 : now - staleSince);
    const retryInMs = state === "retrying" ? Math.max(0, retryAt - now) : undefined;
    return { state, listing, listingAgeMs, lastError, failures, retryInMs };
  };
  const enter = (next: typeof state) => {
    if (state === "live" && next !== "live") staleSince = clock.now();
    if (state !== "live" && next === "live") liveSince = clock.now();
    state = next;
    // An error of a listener becomes an unhandled rejection and does not stop the supervision.
    for (const listener of [...listeners]) void Promise.try(() => listener(status()));
  };
  const watchStatus = (listener: (status: SupervisionStatus) => void) => {
    listeners.add(listener);
    return () => void listeners.delete(listener);
  };
  if (options.onChange) watchStatus(options.onChange);

  /** Resolves with the error that ended the session. */
  const session = async (parent: AbortSignal): Promise<DiscoveryError> => {
    const { signal, close } = openScope(parent);
    const stopWaiting = after(clock, firstListingMs, () => close(timedOut(name, "the first listing", firstListingMs)));
    const report = (problem: DiscoveryError) => {
      for (const subscriber of subscribers) subscriber.report(problem);
    };
    try {
      const request = { signal, report, followsRemovals: true };
      // A discovery that is not made with `defineDiscovery` may create all its entries anew.
      const read = seriesReader(readListing);
      const reading = forEach(discovery.subscribe(request), signal, (raw) => {
        stopWaiting();
        const latest = read(raw, { name, report });
        // An unchanged listing stays the same object, so that readers of the status can compare it.
        if (!listing || !sameWithRemovals(listing, latest)) listing = latest;
        failures = 0;
        for (const { channel } of subscribers) channel.push(listing);
        enter("live");
      });
      // The source may not react to its signal.
      await abortable(reading, signal);
      return ended(name);
    } catch (error) {
      return toDiscoveryError(error, name);
    } finally {
      stopWaiting();
      close();
    }
  };
  const keepOpen = async (signal: AbortSignal) => {
    /** Errors that are not retryable. They count apart, because a server may refuse briefly after a long outage. */
    let refusals = 0;
    let refusalDelayMs = 0;
    while (!signal.aborted) {
      enter("opening");
      const error = await session(signal);
      if (signal.aborted) return;
      failures++;
      lastError = error;
      // A listing alone does not end the refusals: an account may be allowed to list, but not to watch.
      if (state === "live" && clock.now() - liveSince > refusalDelayMs) refusals = 0;
      let attempts = failures;
      if (!error.retryable) attempts = listing ? ++refusals : MANY_FAILURES;
      const delayMs = backoff.delayMs(attempts, random);
      if (!error.retryable) refusalDelayMs = delayMs;
      retryAt = clock.now() + delayMs;
      enter("retrying");
      await sleep(clock, delayMs, signal);
    }
  };

  /** Adds a subscriber until the request's signal aborts. */
  const join = (request: SessionRequest) => {
    const subscriber = { ...request, channel: listingChannel(request.signal) };
    subscribers.add(subscriber);
    onAbort(request.signal, () => {
      subscribers.delete(subscriber);
      if (subscribers.size > 0) return;
      run?.close();
      run = undefined;
      failures = 0;
      enter("idle");
    });
    if (!run) {
      run = openScope();
      void keepOpen(run.signal);
    } else if (listing) subscriber.channel.push(listing);
    return subscriber.channel;
  };
  return { status, watchStatus, join };
}
