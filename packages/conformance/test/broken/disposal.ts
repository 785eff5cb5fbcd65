import { isDiscoveryError } from "@rollcall/core";
import type { TestedDiscovery } from "../../src/index.js";
import { type BrokenAdapter, iterable, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery, type HandWrittenOptions } from "../support/hand-written.js";

/** Makes some members use another discovery, which is never disposed. */
function partly(members: (immortal: HandWrittenDiscovery, correct: HandWrittenDiscovery) => Partial<TestedDiscovery>) {
  return (options: HandWrittenOptions) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, members(new HandWrittenDiscovery(options), correct));
  };
}

class WithoutCode extends HandWrittenDiscovery {
  override disposedError() {
    return new Error("closed") as never;
  }
}

export const disposal: readonly BrokenAdapter[] = [
  {
    that: "cannot be disposed, although the harness does not say so",
    make: (options) => replaced(new HandWrittenDiscovery(options), { [Symbol.asyncDispose]: undefined as never }),
    rejectedBy: "dispose succeeds before the discovery was used",
    says: /has no \[Symbol\.asyncDispose\]: use defineDiscovery, or declare without\.dispose/,
    also: 12,
  },
  {
    that: "does not end its subscriptions when it is disposed",
    make: partly((immortal, correct) => ({
      subscribe: (request) => (correct.isDisposing ? correct : immortal).subscribe(request),
    })),
    rejectedBy: "dispose ends a subscription that waits for a change",
    says: /had not ended after 100 ms: dispose ends every subscription normally/,
    also: 3,
  },
  {
    that: "waits for the first answer before dispose ends a subscription",
    make: partly((immortal, correct) => {
      let first: Promise<unknown> = Promise.resolve();
      return {
        subscribe(request) {
          if (correct.isDisposing) return correct.subscribe(request);
          const inner = immortal.subscribe(request);
          let begun = false;
          return iterable({
            next() {
              const read = inner.next();
              if (!begun) first = read.catch(() => {});
              begun = true;
              return read;
            },
            return: () => inner.return(),
          });
        },
        async [Symbol.asyncDispose]() {
          await Promise.all([first.then(() => immortal[Symbol.asyncDispose]()), correct[Symbol.asyncDispose]()]);
        },
      };
    }),
    rejectedBy: "dispose ends a subscription whose first request is in flight",
    says: /dispose did not finish: it must not wait for the network/,
  },
  {
    that: "cannot be disposed twice",
    make: partly((_, correct) => {
      let times = 0;
      return {
        async [Symbol.asyncDispose]() {
          if (times++ > 0) throw new Error("already closed");
          await correct[Symbol.asyncDispose]();
        },
      };
    }),
    rejectedBy: "dispose can be called repeatedly, even concurrently",
    says: /dispose twice: Error \(already closed\)\. Remember the first call's promise/,
  },
  {
    that: "cannot be disposed before its first use",
    make: partly((_, correct) => {
      let client: { close(): Promise<void> } | undefined;
      const open = () => {
        client ??= { close: () => correct[Symbol.asyncDispose]() };
        return correct;
      };
      return {
        lookup: (request) => open().lookup(request),
        subscribe: (request) => open().subscribe(request),
        announce: (self, request) => open().announce(self, request),
        [Symbol.asyncDispose]: async () => (client as { close(): Promise<void> }).close(),
      };
    }),
    rejectedBy: "dispose succeeds before the discovery was used",
    says: /release only what was opened/,
    also: 5,
  },
  {
    that: "allows lookups after dispose",
    make: partly((immortal, correct) => ({
      lookup: (request) => (correct.isDisposing ? immortal : correct).lookup(request),
    })),
    rejectedBy: "a lookup after dispose fails with DISPOSED",
    says: /lookup succeeded: after dispose, lookup must fail with a DiscoveryError of code DISPOSED/,
  },
  {
    that: "ends new subscriptions normally after dispose",
    make: partly((_, correct) => ({
      subscribe: (request) =>
        correct.isDisposing
          ? iterable({ next: async () => ({ done: true, value: undefined }) })
          : correct.subscribe(request),
    })),
    rejectedBy: "a subscription after dispose fails with DISPOSED",
    says: /subscribe succeeded: after dispose, subscribe must fail/,
  },
  {
    that: "allows announcements after dispose",
    make: partly((immortal, correct) => ({
      announce: (self, request) => (correct.isDisposing ? immortal : correct).announce(self, request),
    })),
    rejectedBy: "an announcement after dispose fails with DISPOSED",
    says: /announce succeeded: after dispose, announce must fail/,
  },
  {
    that: "throws an error without a code after dispose",
    make: (options) => new WithoutCode(options),
    rejectedBy: "a lookup after dispose fails with DISPOSED",
    says: /lookup failed with Error \(closed\): .* so that supervise does not retry/,
    also: 6,
  },
  {
    that: "reports an outage when dispose ends a lookup in flight",
    make: partly((_, correct) => ({
      async lookup(request) {
        const begunBefore = !correct.isDisposing;
        return correct.lookup(request).catch((error) => {
          const late = begunBefore && isDiscoveryError(error) && error.code === "DISPOSED";
          throw late ? correct.wrap(new Error("socket closed")) : error;
        });
      },
    })),
    rejectedBy: "a lookup in flight during dispose fails with DISPOSED",
    says: /the lookup in flight failed with UNAVAILABLE/,
  },
];
