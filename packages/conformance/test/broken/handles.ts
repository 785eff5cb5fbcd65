import type { DiscoveryRequest } from "@rollcall/core";
import { type BrokenAdapter, iterable, replaced } from "../support/broken-adapter.js";
import { HandWrittenDiscovery } from "../support/hand-written.js";

const leaked: NodeJS.Timeout[] = [];

/** The timers that broken adapters do not stop. */
function leak(): void {
  leaked.push(setInterval(() => {}, 60_000));
}

/** Stops these timers after the tests. */
export function stopLeaks(): void {
  for (const timer of leaked.splice(0)) clearInterval(timer);
}

/** Creates an adapter that leaks a timer at one point of a subscription. */
function leakingOn(moment: "open" | "abort" | "return" | "failure"): BrokenAdapter["make"] {
  return (options) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, {
      subscribe(request: DiscoveryRequest = {}) {
        const inner = correct.subscribe(request);
        if (moment === "open") leak();
        return iterable({
          async next() {
            const result = await inner.next().catch((error) => {
              if (moment === "failure") leak();
              throw error;
            });
            if (result.done && moment === "abort" && request.signal?.aborted) leak();
            return result;
          },
          return() {
            if (moment === "return" && !request.signal?.aborted) leak();
            return inner.return();
          },
        });
      },
    });
  };
}

export const handles: readonly BrokenAdapter[] = [
  {
    that: "connects before the first read of a subscription",
    make: leakingOn("open"),
    rejectedBy: "a subscription without a read opens no handles",
    says: /subscribe\(\) without a read leaves 5 × Timeout open .*: open the session at the first next\(\), not before/,
    also: 6,
  },
  {
    that: "keeps its timer after abort",
    make: leakingOn("abort"),
    rejectedBy: "an aborted subscription leaves no handles open",
    says: /an aborted subscription leaves 5 × Timeout open .*: clean up when the signal aborts/,
  },
  {
    that: "keeps its timer after break",
    make: leakingOn("return"),
    rejectedBy: "a subscription that ends by break leaves no handles open",
    says: /a subscription that ended by break leaves 5 × Timeout open/,
  },
  {
    that: "keeps its timer after a failure",
    make: leakingOn("failure"),
    rejectedBy: "a failed subscription leaves no handles open",
    says: /a failed subscription leaves 5 × Timeout open/,
  },
  {
    that: "keeps the timer of a lookup time-out",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        lookup(request) {
          leak();
          return correct.lookup(request);
        },
      });
    },
    rejectedBy: "a lookup leaves no handles open",
    says: /a finished lookup leaves 5 × Timeout open .*: cancel its time-out/,
    also: 3,
  },
  {
    that: "continues to renew a withdrawn announcement",
    make: (options) => {
      const correct = new HandWrittenDiscovery(options);
      return replaced(correct, {
        announce(self, request) {
          leak();
          return correct.announce(self, request);
        },
      });
    },
    rejectedBy: "a withdrawn announcement leaves no handles open",
    says: /a withdrawn announcement leaves 5 × Timeout open .*: stop its renewal/,
  },
  {
    that: "keeps its timer after dispose",
    make: (options) => {
      leak();
      return new HandWrittenDiscovery(options);
    },
    rejectedBy: "a disposed discovery leaves no handles open",
    says: /a disposed discovery leaves 5 × Timeout open .*: close every client and timer/,
  },
];
