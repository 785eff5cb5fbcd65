import { DiscoveryError, type DiscoveryErrorDetails, type Listing } from "@rollcall/core";
import { type BrokenAdapter, iterable, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery, type HandWrittenOptions } from "../support/hand-written.js";

/** Replaces the errors of an adapter. */
function wording(word: (name: string, cause: unknown) => Error): BrokenAdapter["make"] {
  return (options) =>
    new (class extends HandWrittenDiscovery {
      override wrap(cause: unknown) {
        return word(this.name, cause) as DiscoveryError;
      }
    })(options);
}

/** Replaces the behaviour of a subscription that fails. */
function whenItFails(
  react: (context: {
    correct: HandWrittenDiscovery;
    open: () => AsyncIterator<Listing>;
    live: boolean;
  }) => Promise<IteratorResult<Listing> | AsyncIterator<Listing>>,
) {
  return (options: HandWrittenOptions) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, {
      subscribe(request) {
        const open = () => correct.subscribe(request);
        let inner: AsyncIterator<Listing> = open();
        let live = false;
        let left = false;
        return iterable({
          async next() {
            for (;;) {
              try {
                const result = await inner.next();
                live = true;
                return result;
              } catch (error) {
                if (left || correct.isDisposing) throw error;
                const reaction = await react({ correct, open, live });
                if (!("next" in reaction)) return reaction;
                inner = reaction;
              }
            }
          },
          async return() {
            left = true;
            return (await inner.return?.()) as IteratorResult<Listing>;
          },
        });
      },
    });
  };
}

function outage(details: DiscoveryErrorDetails, message = "the registry does not answer") {
  return new DiscoveryError("UNAVAILABLE", message, details);
}

const EMPTY = { done: false, value: Object.freeze([]) } as const;

export const failures: readonly BrokenAdapter[] = [
  {
    that: "returns an empty listing from a lookup during an outage",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        lookup: (request) =>
          correct.lookup(request).catch((error) => {
            if (error.code === "UNAVAILABLE") return Object.freeze([]);
            throw error;
          }),
      });
    },
    rejectedBy: "a lookup fails while the backend is unavailable",
    says: /lookup returned 0 instances: a failure is not an empty listing/,
    also: 6,
  },
  {
    that: "yields an empty listing when the registry becomes unavailable",
    make: whenItFails(async ({ live, correct }) => {
      if (live) return EMPTY;
      throw correct.wrap(new Error("connection refused"));
    }),
    rejectedBy: "a subscription fails instead of yielding an empty listing when the backend becomes unavailable",
    says: /yielded \{\} instead of failing: a failure is not an empty listing/,
    also: 5,
  },
  {
    that: "yields an empty first listing during an outage",
    make: whenItFails(async ({ live, correct }) => {
      if (!live) return EMPTY;
      throw correct.wrap(new Error("connection refused"));
    }),
    rejectedBy: "a new subscription fails while the backend is unavailable",
    says: /yielded \{\} instead of failing: a failure is not an empty listing/,
    also: 5,
  },
  {
    that: "retries by itself",
    make: whenItFails(async ({ open }) => {
      await new Promise((resolve) => setTimeout(resolve, 10));
      return open();
    }),
    rejectedBy: "a subscription fails instead of yielding an empty listing when the backend becomes unavailable",
    says: /did not fail within .* a subscription is one session: if the registry is unavailable, throw/,
    also: 9,
  },
  {
    that: "reports an outage to one subscriber only",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      let first: unknown;
      return replaced(correct, {
        subscribe(request) {
          const inner = correct.subscribe(request);
          first ??= inner;
          if (first === inner) return inner;
          let left = () => {};
          const leaving = new Promise<IteratorResult<Listing>>((resolve) => {
            left = () => resolve({ done: true, value: undefined });
          });
          let begun = false;
          return iterable({
            next: async () => {
              const result = await inner.next().catch((error) => {
                if (begun) return leaving;
                throw error;
              });
              begun = true;
              return result;
            },
            return() {
              left();
              return inner.return();
            },
          });
        },
      });
    },
    rejectedBy: "every subscription fails when the backend becomes unavailable",
    says: /a failure must end all subscriptions, not only the first/,
  },
  {
    that: "reopens a failed subscription",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        subscribe(request) {
          let inner = correct.subscribe(request);
          return iterable({
            next: () =>
              inner.next().catch((error) => {
                if (!correct.isDisposing) inner = correct.subscribe(request);
                throw error;
              }),
            return: () => inner.return(),
          });
        },
      });
    },
    rejectedBy: "a failed subscription stays ended after the backend recovers",
    says: /an iteration that has thrown returns \{ done: true \}/,
  },
  {
    that: "does not recover from an outage",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      let broken: Promise<never> | undefined;
      const remember = (error: unknown) => {
        if ((error as DiscoveryError).code === "UNAVAILABLE") {
          broken = Promise.reject(error);
          broken.catch(() => {});
        }
        throw error;
      };
      return replaced(correct, {
        subscribe(request) {
          const inner = correct.subscribe(request);
          const before = broken;
          return iterable({ next: () => before ?? inner.next().catch(remember), return: () => inner.return() });
        },
      });
    },
    rejectedBy: "a new subscription works after the backend recovers",
    says: /open a new connection after a failed session/,
  },
  {
    that: "throws the errors of its client",
    make: wording((_, cause) => cause as Error),
    rejectedBy: "a lookup fails while the backend is unavailable",
    says: /threw Error \(connection refused\), which is not a DiscoveryError: wrap it with toDiscoveryError/,
    also: 6,
  },
  {
    that: "uses an unknown error code",
    make: wording(
      (adapter, cause) => new DiscoveryError("ECONNREFUSED" as never, "connection refused", { adapter, cause }),
    ),
    rejectedBy: "an outage error has a code, the discovery's name and a description",
    says: /has code "ECONNREFUSED": use one of DISCOVERY_ERROR_CODES/,
    also: 3,
  },
  {
    that: "omits its name from errors",
    make: wording((_, cause) => outage({ cause })),
    rejectedBy: "an outage error has a code, the discovery's name and a description",
    says: /has adapter undefined, not "registry\(services\/orders\)": pass the discovery's name/,
  },
  {
    that: "throws errors without a message",
    make: wording((adapter, cause) => outage({ adapter, cause }, "")),
    rejectedBy: "an outage error has a code, the discovery's name and a description",
    says: /says only "": name the server or file and what to try/,
  },
  {
    that: "sets the cause of an error to null",
    make: wording((adapter) => outage({ adapter, cause: null })),
    rejectedBy: "an outage error has a code, the discovery's name and a description",
    says: /has no usable cause/,
  },
  {
    that: "marks an outage as not retryable",
    make: wording((adapter, cause) => outage({ adapter, cause, retryable: false })),
    rejectedBy: "an outage error is retryable",
    says: /has retryable false although the outage can end: use code UNAVAILABLE, or set retryable/,
  },
  {
    that: "resolves announce before the registration",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        async announce(self, request) {
          request?.signal?.throwIfAborted();
          if (correct.isDisposing) throw correct.disposedError();
          const announcing = correct.announce(self, request);
          announcing.catch(() => {});
          return { instance: self, [Symbol.asyncDispose]: async () => (await announcing)[Symbol.asyncDispose]() };
        },
      });
    },
    rejectedBy: "an announcement fails while the backend is unavailable",
    says: /announce resolved although nothing can be registered/,
    also: 9,
  },
];
