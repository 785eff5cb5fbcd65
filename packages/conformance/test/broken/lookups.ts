import type { DiscoveryRequest, Listing } from "@rollcall/core";
import { altered, type BrokenAdapter, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery, type HandWrittenOptions } from "../support/hand-written.js";

type Lookup = (request?: DiscoveryRequest) => Promise<Listing>;

function looking(change: (lookup: Lookup, options: HandWrittenOptions) => Lookup): BrokenAdapter["make"] {
  return (options) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, { lookup: change(correct.lookup.bind(correct), options) });
  };
}

class ImpatientAsOutage extends HandWrittenDiscovery {
  override timedOut() {
    return this.wrap(new Error("no answer"));
  }
}

export const lookups: readonly BrokenAdapter[] = [
  {
    that: "returns at most two instances from a lookup",
    make: looking((lookup) => async (request) => Object.freeze((await lookup(request)).slice(0, 2))),
    rejectedBy: "a lookup returns all registered instances",
    says: /lookup returned \{.*\} while \{.*\} were registered: read the whole answer/,
    also: 7,
  },
  {
    that: "returns undefined instead of an empty listing",
    make: looking((lookup) => async (request) => {
      const found = await lookup(request);
      return found.length === 0 ? (undefined as never) : found;
    }),
    rejectedBy: "a lookup returns an empty listing if no instance is registered",
    says: /no instance was registered, but lookup returned undefined/,
    also: 5,
  },
  {
    that: "caches lookups",
    make: looking((lookup) => {
      let cached: Promise<Listing> | undefined;
      return async (request) => {
        if (request?.signal) return lookup(request);
        cached ??= lookup(request);
        return cached;
      };
    }),
    rejectedBy: "a lookup does not return an outdated listing",
    says: /a second lookup returned .*: ask the registry each time/,
    also: 9,
  },
  {
    that: "filters only subscriptions",
    make: (options) =>
      altered(
        new HandWrittenDiscovery(options),
        () => (found) => (found.length === 4 ? Object.freeze(found.slice(1)) : found),
      ),
    rejectedBy: "lookup and subscribe return the same instances",
    says: /both must apply the same filter and parsing/,
    also: 3,
  },
  {
    that: "ends subscriptions when a lookup ends",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      const client = { controller: new AbortController() };
      return replaced(correct, {
        lookup(request) {
          client.controller.abort();
          client.controller = new AbortController();
          return correct.lookup(request);
        },
        subscribe(request) {
          const signals = [client.controller.signal, ...(request?.signal ? [request.signal] : [])];
          return correct.subscribe({ ...request, signal: AbortSignal.any(signals) });
        },
      });
    },
    rejectedBy: "a lookup does not affect a subscription",
    says: /a lookup must not release or replace what a subscription uses/,
    also: 3,
  },
  {
    that: "does not check whether a lookup's signal is already aborted",
    make: looking(
      (lookup) =>
        ({ signal, ...request } = {}) =>
          signal?.aborted ? lookup(request) : lookup({ ...request, ...(signal ? { signal } : {}) }),
    ),
    rejectedBy: "a lookup whose signal is already aborted rejects with the signal's reason",
    says: /returned a listing although its signal aborted: reject with signal\.reason/,
  },
  {
    that: "rejects an aborted lookup with its own error",
    make: looking(
      (lookup) => (request) =>
        lookup(request).catch((error) => {
          throw request?.signal?.aborted ? new Error("The operation was aborted") : error;
        }),
    ),
    rejectedBy: "a lookup that is aborted in flight rejects at once with the signal's reason",
    says: /rejected with Error \(The operation was aborted\), not the reason/,
    also: 3,
  },
  {
    that: "does not abort a lookup before its time-out",
    make: looking((lookup) => async ({ signal, ...request } = {}) => {
      signal?.throwIfAborted();
      const found = await lookup(request);
      signal?.throwIfAborted();
      return found;
    }),
    rejectedBy: "a lookup that is aborted in flight rejects at once with the signal's reason",
    says: /still waiting 100 ms after the abort/,
  },
  {
    that: "shares one request and its signal among lookups",
    make: looking((lookup) => {
      let shared: Promise<Listing> | undefined;
      return (request) => {
        shared ??= lookup(request).finally(() => {
          shared = undefined;
        });
        return shared;
      };
    }),
    rejectedBy: "an aborted lookup does not affect another one",
    says: /the other lookup failed with .*: lookups must not affect each other/,
  },
  {
    that: "has no lookup time-out",
    make: (options) => {
      const correct = new HandWrittenDiscovery({ ...options, timeoutMs: 100_000 });
      return replaced(correct, {});
    },
    rejectedBy: "a lookup without an answer fails with TIMED_OUT",
    says: /lookup was still waiting after .*: fail with a DiscoveryError of code TIMED_OUT after the lookup time-out/,
  },
  {
    that: "reports a lookup time-out with another code",
    make: (options) => new ImpatientAsOutage(options),
    rejectedBy: "a lookup without an answer fails with TIMED_OUT",
    says: /lookup failed with UNAVAILABLE .*: fail with a DiscoveryError of code TIMED_OUT/,
  },
];
