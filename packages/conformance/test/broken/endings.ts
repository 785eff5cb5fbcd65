import type { DiscoveryRequest, Listing } from "@rollcall/core";
import type { TestedDiscovery } from "../../src/index.js";
import { type BrokenAdapter, iterable, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery } from "../support/hand-written.js";

type Subscribe = TestedDiscovery["subscribe"];

function subscribing(change: (subscribe: Subscribe) => Subscribe): BrokenAdapter["make"] {
  return (options) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, { subscribe: change(correct.subscribe.bind(correct)) });
  };
}

/** Replaces the request's signal with one that follows it only if `follow` returns true. */
function following(request: DiscoveryRequest, follow: (signal: AbortSignal, abort: () => void) => void) {
  if (request.signal === undefined) return request;
  const own = new AbortController();
  follow(request.signal, () => own.abort());
  return { ...request, signal: own.signal };
}

const done = async () => ({ done: true, value: undefined }) as const;

export const endings: readonly BrokenAdapter[] = [
  {
    that: "does not check whether the signal is already aborted",
    make: subscribing(
      (subscribe) =>
        (request = {}) =>
          subscribe(following(request, (signal, abort) => signal.addEventListener("abort", abort, { once: true }))),
    ),
    rejectedBy: "a subscription yields nothing if its signal is already aborted",
    says: /yielded \{.*\} instead of ending: check signal\.aborted first/,
    also: 3,
  },
  {
    that: "listens to the signal only after the first listing",
    make: subscribing((subscribe) => (request = {}) => {
      if (request.signal?.aborted) return subscribe(request);
      let heed = () => {};
      const inner = subscribe(
        following(request, (signal, abort) => {
          heed = () => signal.addEventListener("abort", abort, { once: true });
        }),
      )[Symbol.asyncIterator]();
      return iterable({
        async next() {
          const result = await inner.next();
          heed();
          return result;
        },
        return: () => inner.return?.() ?? done(),
      });
    }),
    rejectedBy: "a subscription that is aborted before the first read yields nothing",
    says: /check signal\.aborted at the first read/,
    also: 4,
  },
  {
    that: "throws the abort reason",
    make: subscribing((subscribe) => (request = {}) => {
      const inner = subscribe(request)[Symbol.asyncIterator]();
      return iterable({
        async next() {
          const result = await inner.next();
          request.signal?.throwIfAborted();
          return result;
        },
        return: () => inner.return?.() ?? done(),
      });
    }),
    rejectedBy: "abort ends a subscription that waits for a change",
    says: /threw Error \(enough\) instead of ending: abort ends the iteration normally/,
    also: 8,
  },
  {
    that: "ignores the signal",
    make: subscribing(
      (subscribe) =>
        ({ signal, ...request } = {}) =>
          subscribe(signal?.aborted ? { ...request, signal } : request),
    ),
    rejectedBy: "abort ends a subscription that waits for a change",
    says: /had not ended after 100 ms/,
    also: 7,
  },
  {
    that: "yields an unread listing after abort",
    make: subscribing((subscribe) => (request) => {
      const inner = subscribe(request)[Symbol.asyncIterator]();
      let ahead: Promise<IteratorResult<Listing>> | undefined;
      return iterable({
        async next() {
          const result = await (ahead ?? inner.next());
          ahead = result.done ? undefined : inner.next();
          ahead?.catch(() => {});
          return result;
        },
        return: () => {
          ahead = undefined;
          return inner.return?.() ?? done();
        },
      });
    }),
    rejectedBy: "a subscription yields no changes after abort",
    says: /discard unread listings when the signal aborts/,
    also: 3,
  },
  {
    that: "continues after break",
    make: subscribing((subscribe) => (request) => {
      let inner = subscribe(request)[Symbol.asyncIterator]();
      let waiting = false;
      return iterable({
        async next() {
          waiting = true;
          const result = await inner.next();
          waiting = false;
          return result;
        },
        async return() {
          await inner.return?.();
          if (!waiting) inner = subscribe(request)[Symbol.asyncIterator]();
          return done();
        },
      });
    }),
    rejectedBy: "break ends the subscription",
    says: /yielded another listing after break/,
    also: 3,
  },
  {
    that: "is a plain async generator",
    make: subscribing(
      (subscribe) =>
        async function* (request) {
          yield* subscribe(request);
        },
    ),
    rejectedBy: "return() ends a subscription that waits for a change",
    says: /a plain async generator queues it behind the pending read/,
    also: 3,
  },
  {
    that: "ignores return() before the first read",
    make: subscribing((subscribe) => (request) => {
      const inner = subscribe(request)[Symbol.asyncIterator]();
      let begun = false;
      return iterable({
        next() {
          begun = true;
          return inner.next();
        },
        return: () => (begun ? (inner.return?.() ?? done()) : done()),
      });
    }),
    rejectedBy: "return() before the first read ends the subscription",
    says: /after return\(\) every read, also the pending one, returns \{ done: true \}/,
  },
  {
    that: "leaves its listener on the caller's signal",
    make: subscribing((subscribe) => (request) => {
      request?.signal?.addEventListener("abort", () => {});
      return subscribe(request);
    }),
    rejectedBy: "no listener stays on the caller's signal after a subscription and a lookup",
    says: /1 abort listener\(s\) stayed on the caller's signal/,
  },
];
