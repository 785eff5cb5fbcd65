import { ended, toDiscoveryError } from "../contract/discovery-error.js";
import type { Announcer, DiscoveryRequest, Listing, ServiceDiscovery } from "../contract/service-discovery.js";
import { type InstanceLike, readListing, sameListing, sameWithRemovals } from "../listings/listing.js";
import { removalEntries } from "../listings/removal.js";
import { abortable, within } from "../runtime/abort.js";
import { forEach } from "../runtime/async-iteration.js";
import { sleep, systemClock } from "../runtime/clock.js";
import { untraced } from "../runtime/detached.js";
import { systemRandom } from "../runtime/random.js";
import { openSessions } from "../runtime/sessions.js";
import { withoutSecrets } from "../text/without-secrets.js";
import { announceWith } from "./announcing.js";
import { CheckedWatch } from "./checked-watch.js";
import { ClientUses } from "./client-uses.js";
import { checkDefinition, type DiscoveryDefinition, type Listed, type SessionRequest } from "./discovery-definition.js";
import { followChanges } from "./follow-changes.js";
import { keepRegistered } from "./keep-registered.js";
import { RecentRemovals } from "./recent-removals.js";
import { seriesReader } from "./series-reader.js";
import { SessionRecords } from "./session-records.js";
import { StaleStart } from "./stale-start.js";

/** The result of {@link defineDiscovery}. */
export type DefinedDiscovery = ServiceDiscovery & AsyncDisposable;

type Normalize = (raw: Iterable<InstanceLike>) => Listing;

/**
 * Creates a complete discovery from one method, `lookup` or `subscribe`. With `registration` or `announce`, it is also
 * an announcer.
 *
 * It adds time-outs and polling, normalizes listings ({@link normalizeListing}) and wraps errors as `DiscoveryError`.
 * Repeated listings are left out, and a slow consumer gets only the newest one. Abort, `break` and dispose take
 * effect at once, even if the definition does not react. Dispose then waits up to 250 ms for sessions and up to
 * `timeoutMs` for withdrawals. The definition is called outside any `AsyncLocalStorage` context, because several
 * callers can share its connections.
 *
 * @throws DiscoveryError `INVALID_OPTION`, which names the field
 */
export function defineDiscovery(
  definition: DiscoveryDefinition & Required<Pick<DiscoveryDefinition, "announce">>,
): DefinedDiscovery & Announcer;
export function defineDiscovery(
  definition: DiscoveryDefinition & Required<Pick<DiscoveryDefinition, "registration">>,
): DefinedDiscovery & Announcer;
export function defineDiscovery(definition: DiscoveryDefinition): DefinedDiscovery;
export function defineDiscovery(definition: DiscoveryDefinition): DefinedDiscovery & Partial<Announcer> {
  const { checkMs, pollMs, minPollMs, maxPollMs, timeoutMs } = checkDefinition(definition);
  const { name, clock = systemClock, random = systemRandom } = definition;
  const sessions = openSessions(name, clock);
  const uses = new ClientUses(definition, clock, timeoutMs);
  const staleStart = new StaleStart(clock);
  const announce =
    definition.announce ??
    (definition.registration &&
      keepRegistered(definition as Required<DiscoveryDefinition>, { timeoutMs, clock, random, uses }));

  const answer = async (request: SessionRequest): Promise<Listed> => {
    if (definition.lookup) {
      const found = await definition.lookup(request);
      // Treat any result without `instances` as a list. If it is none, the later check describes it in its error.
      return (found as Partial<Listed> | undefined)?.instances ? (found as Listed) : { instances: found as Listing };
    }
    let first: Listed | undefined;
    await forEach(subscribeTo(request), request.signal, (instances) => {
      first = { instances };
      return true;
    });
    if (!first) throw ended(name);
    return first;
  };
  // Called as a method, because the definition can be an object with state.
  const subscribeTo = (request: SessionRequest) => (definition as Required<DiscoveryDefinition>).subscribe(request);

  /** Makes one request with a time-out. Rejects with the signal's reason if it aborts. */
  const ask = async (
    { signal: parent, report = ignoreProblem }: DiscoveryRequest,
    normalize: Normalize,
    read = answer,
  ) => {
    const { signal, close } = sessions.open(parent);
    try {
      const answering = uses.during({ signal, report }, () => read({ signal, report }));
      sessions.closing(answering);
      const answered = await within(abortable(answering, signal), timeoutMs, clock, name, "the lookup");
      return { ...answered, listing: normalize(answered.instances) };
    } catch (error) {
      throw signal.aborted ? signal.reason : toDiscoveryError(error, name);
    } finally {
      close();
    }
  };

  const lookupWith =
    (read: typeof answer) =>
    (request: DiscoveryRequest = {}) =>
      untraced(async () => (await ask(request, normalizer(definition, request.report), read)).listing);
  const unfiltered = definition.lookupUnfiltered?.bind(definition);

  return {
    name,
    timeoutMs,
    lookup: lookupWith(answer),
    ...(unfiltered && { lookupUnfiltered: lookupWith(async (request) => ({ instances: await unfiltered(request) })) }),
    subscribe({ signal: parent, report = ignoreProblem, followsRemovals } = {}) {
      const run = async (signal: AbortSignal, emit: (listing: Listing) => void) => {
        const normalize = normalizer(definition, report);
        try {
          const watch = (signal: AbortSignal, onListing: typeof emit) => {
            const request = { signal, report, ...(followsRemovals && { followsRemovals }) };
            return forEach(subscribeTo(request), signal, (raw) => onListing(normalize(raw)));
          };
          if (definition.subscribe && definition.lookup && checkMs < Infinity) {
            const lookup = async (request: SessionRequest) => (await ask(request, normalize)).listing;
            await new CheckedWatch({ name, checkMs, clock, random, signal, report, watch, lookup, emit }).run();
          } else if (definition.subscribe) await watch(signal, emit);
          const untilChange = definition.changes && followChanges(definition, { signal, report }, clock, random);
          const records = definition.lookupRecords && new SessionRecords(definition as Required<DiscoveryDefinition>);
          let changed: readonly string[] | undefined;
          const read: typeof answer = records
            ? async (request) => ({ instances: await records.read(request, changed) })
            : answer;
          let last: Listing | undefined;
          while (!definition.subscribe && !signal.aborted) {
            const { listing, ttlMs = NaN } = await ask({ signal, report }, normalize, read);
            emit(listing);
            // A tenth of jitter, so that nodes that start together do not poll in step.
            const untilPollMs =
              ttlMs >= 0 ? Math.min(maxPollMs, Math.max(minPollMs, ttlMs)) : pollMs * (1 - 0.1 * random());
            if (untilChange) changed = await untilChange(untilPollMs, !last || !sameListing(last, listing));
            else await sleep(clock, untilPollMs, signal);
            last = listing;
          }
        } catch (error) {
          throw toDiscoveryError(error, name);
        }
        if (!signal.aborted) throw ended(name);
      };
      const runOrStale: typeof run = (signal, emit) => {
        const read = async (request: SessionRequest) => ({
          instances: (await definition.staleLookup?.(request)) ?? [],
        });
        const lookup = async () => (await ask({ signal }, normalizer(definition, undefined), read)).listing;
        return staleStart.run((list) => run(signal, list), lookup, emit);
      };
      const session = definition.staleLookup ? runOrStale : run;
      return sessions.subscription(
        parent,
        (signal, emit) => uses.during({ signal, report }, () => session(signal, emit)),
        followsRemovals ? sameWithRemovals : sameListing,
      );
    },
    addressHints: (request) =>
      definition.addressHints ? uses.during({ ...request }, () => definition.addressHints?.(request) ?? {}) : {},
    ...(definition.describeQuery && { describeQuery: () => withoutSecrets(String(definition.describeQuery?.())) }),
    ...(announce && { announce: announceWith(definition, announce, sessions, uses, clock, timeoutMs) }),
    [Symbol.asyncDispose]: () =>
      sessions.dispose(async () => {
        await uses.closed;
        await within(
          Promise.try(() => definition.dispose?.()),
          timeoutMs,
          clock,
          name,
          "dispose",
        );
      }),
  };
}

/** Normalizes the listings of a session. Reports a malformed record once, not at each poll. */
function normalizer(definition: DiscoveryDefinition, report: DiscoveryRequest["report"]): Normalize {
  let known = new Set<string>();
  const [read, readWithRemovals] = [seriesReader(readListing), seriesReader(readListing)];
  const removals = definition.removesOnPurpose && new RecentRemovals(definition.clock ?? systemClock);
  return (raw) => {
    const now = new Set<string>();
    const listing = read(raw, {
      ...definition,
      report(problem) {
        now.add(problem.message);
        if (!known.has(problem.message)) report?.(problem);
      },
    });
    known = now;
    if (!removals) return listing;
    const entries = removals.follow([...listing, ...removalEntries(listing)], listing.length > 0);
    return readWithRemovals(entries, { name: definition.name });
  };
}

function ignoreProblem(): void {}
