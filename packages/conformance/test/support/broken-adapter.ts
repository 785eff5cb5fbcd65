import type { Listing, ServiceDiscovery } from "@rollcall/core";
import type { TestedDiscovery } from "../../src/index.js";
import type { HandWrittenOptions } from "./hand-written.js";

/** An adapter with one bug, and the message with which the suite must reject it. */
export interface BrokenAdapter {
  /** Completes "if the adapter …". */
  readonly that: string;
  readonly make: (options: HandWrittenOptions) => TestedDiscovery;
  /** The case that must reject it. */
  readonly rejectedBy: string;
  /** Matches the message. */
  readonly says: RegExp;
  /**
   * How many other cases may fail, too. Default 2. The limit shows that the adapter has one bug, and is not broken
   * altogether. Leave some room, so that a new case of the suite need not change it.
   */
  readonly also?: number;
}

/** Changes the listings of all subscriptions. Ends and failures stay the same. */
export function altered(
  discovery: TestedDiscovery,
  start: () => (listing: Listing) => Listing | undefined,
): TestedDiscovery {
  return replaced(discovery, {
    subscribe(request) {
      const inner = discovery.subscribe(request)[Symbol.asyncIterator]();
      const alter = start();
      return iterable({
        async next() {
          for (;;) {
            const result = await inner.next();
            if (result.done) return result;
            const value = alter(result.value);
            if (value !== undefined) return { done: false, value };
          }
        },
        return: () => inner.return?.() ?? Promise.resolve({ done: true, value: undefined }),
      });
    },
  });
}

/** Replaces some members of a discovery. The others keep their own `this`. */
export function replaced(discovery: TestedDiscovery, members: Partial<TestedDiscovery>): TestedDiscovery {
  return new Proxy(discovery, {
    get(target, key) {
      const value = Reflect.get(key in members ? members : target, key, key in members ? members : target);
      return typeof value === "function" && !(key in members) ? value.bind(target) : value;
    },
  });
}

export function iterable(iterator: AsyncIterator<Listing>): ReturnType<ServiceDiscovery["subscribe"]> {
  return { [Symbol.asyncIterator]: () => iterator };
}
