import { formatEndpoint, type Listing, sleep, systemClock } from "@rollcall/core";
import { altered, type BrokenAdapter, iterable, replaced } from "../support/broken-adapter.js";
import type { HandWrittenOptions } from "../support/hand-written.js";
import { HandWrittenDiscovery } from "../support/hand-written.js";

/** Replaces the comparison of listings. */
function comparing(same: (one: Listing, other: Listing) => boolean): BrokenAdapter["make"] {
  return (options) =>
    new (class extends HandWrittenDiscovery {
      override same(one: Listing, other: Listing) {
        return same(one, other);
      }
    })(options);
}

/** Replaces the listings that a subscription yields. */
function yielding(start: () => (listing: Listing) => Listing | undefined): BrokenAdapter["make"] {
  return (options) => altered(new HandWrittenDiscovery(options), start);
}

const places = (listing: Listing) => listing.map(formatEndpoint);

function polling(worthRepeating: (listing: Listing) => boolean): BrokenAdapter["make"] {
  return (options) => {
    const correct = new HandWrittenDiscovery(options);
    return replaced(correct, {
      subscribe(request) {
        const inner = correct.subscribe(request)[Symbol.asyncIterator]();
        let last: Listing | undefined;
        let pending: Promise<IteratorResult<Listing>> | undefined;
        return iterable({
          async next() {
            pending ??= inner.next();
            const tick = sleep(systemClock, 20).then(() => undefined);
            const result = await (last && worthRepeating(last) ? Promise.race([pending, tick]) : pending);
            if (result === undefined) return { done: false, value: last as Listing };
            pending = undefined;
            last = result.value;
            return result;
          },
          return: () => inner.return?.() as Promise<IteratorResult<Listing>>,
        });
      },
    });
  };
}

/** All discoveries share the client that the first one created. */
function sharingAClient(): BrokenAdapter["make"] {
  const clients = new WeakMap<object, HandWrittenDiscovery>();
  return (options: HandWrittenOptions) => {
    const correct = new HandWrittenDiscovery(options);
    const client = clients.get(options.registry) ?? correct;
    clients.set(options.registry, client);
    return replaced(correct, {
      subscribe: (request) => (client.disposing && correct.isDisposing ? correct : client).subscribe(request),
    });
  };
}

function singleSubscriber(options: HandWrittenOptions) {
  const correct = new HandWrittenDiscovery(options);
  const current = { id: 0 };
  return replaced(correct, {
    subscribe(request) {
      const id = ++current.id;
      return (
        altered(correct, () => (listing) => (id === current.id ? listing : undefined)) as typeof correct
      ).subscribe(request);
    },
  });
}

function closingForAll(options: HandWrittenOptions) {
  const correct = new HandWrittenDiscovery(options);
  const open = new Set<AsyncIterator<Listing>>();
  return replaced(correct, {
    subscribe(request) {
      const inner = correct.subscribe(request)[Symbol.asyncIterator]();
      open.add(inner);
      return iterable({
        next: () => inner.next(),
        async return() {
          for (const each of open) await each.return?.();
          return { done: true, value: undefined };
        },
      });
    },
  });
}

function onceOnly(options: HandWrittenOptions) {
  const correct = new HandWrittenDiscovery(options);
  let opened = 0;
  return replaced(correct, {
    subscribe(request) {
      if (++opened === 3) return iterable({ next: () => new Promise(() => {}) });
      return correct.subscribe(request);
    },
  });
}

function queueing(options: HandWrittenOptions) {
  const correct = new HandWrittenDiscovery(options);
  return replaced(correct, {
    subscribe(request) {
      const inner = correct.subscribe(request)[Symbol.asyncIterator]();
      const queue: Promise<IteratorResult<Listing>>[] = [];
      const pull = () => {
        const read = inner.next();
        queue.push(read);
        read.then(({ done }) => done || pull()).catch(() => {});
      };
      return iterable({
        next() {
          if (queue.length === 0) pull();
          const oldest = queue[0] as Promise<IteratorResult<Listing>>;
          return oldest.then((result) => {
            if (queue[0] === oldest && queue.length > 1) void queue.shift();
            return request?.signal?.aborted ? { done: true, value: undefined } : result;
          });
        },
        async return() {
          queue.length = 0;
          await inner.return?.();
          return { done: true, value: undefined };
        },
      });
    },
  });
}

/** Ignores all but the first of several concurrent changes. */
function throttling(options: HandWrittenOptions) {
  const { registry } = options;
  const watch: typeof registry.watch = (watcher) => {
    let resting = false;
    return registry.watch({
      cut: (error) => watcher.cut(error),
      changed() {
        if (resting) return;
        resting = true;
        setTimeout(() => {
          resting = false;
        }, 50);
        watcher.changed();
      },
    });
  };
  const throttled = new Proxy(registry, {
    get(target, key) {
      const member = key === "watch" ? watch : Reflect.get(target, key, target);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
  return new HandWrittenDiscovery({ ...options, registry: throttled });
}

export const changes: readonly BrokenAdapter[] = [
  {
    that: "yields the change instead of the listing",
    make: yielding(() => {
      let known = new Set<string>();
      return (listing) => {
        const fresh = listing.filter((instance) => !known.has(formatEndpoint(instance)));
        known = new Set(places(listing));
        return Object.freeze(fresh);
      };
    }),
    rejectedBy: "a new instance is listed together with the existing ones",
    says: /the last listing was \{10\.77\.0\.2:7002\}: after each change yield the complete listing/,
    also: 34,
  },
  {
    that: "never removes an instance",
    make: yielding(() => {
      const known = new Map<string, Listing[number]>();
      return (listing) => {
        for (const instance of listing) known.set(formatEndpoint(instance), instance);
        return Object.freeze([...known.values()]);
      };
    }),
    rejectedBy: "a removed instance is no longer listed",
    says: /remove instances that the mechanism no longer lists/,
    also: 17,
  },
  {
    that: "repeats the last listing instead of an empty one",
    make: yielding(() => {
      let before = 0;
      return (listing) => {
        if (listing.length === 0 && before > 0) return undefined;
        before = listing.length;
        return listing;
      };
    }),
    rejectedBy: "an empty listing follows when the last instance is removed",
    says: /an empty listing is a listing: yield it/,
    also: 3,
  },
  {
    that: "lists each instance only once in its lifetime",
    make: yielding(() => {
      const gone = new Set<string>();
      let last: Listing = [];
      return (listing) => {
        for (const place of places(last)) if (!places(listing).includes(place)) gone.add(place);
        last = listing;
        return Object.freeze(listing.filter((instance) => !gone.has(formatEndpoint(instance))));
      };
    }),
    rejectedBy: "an instance that registers again is listed again",
    says: /list instances again after they were removed/,
    also: 4,
  },
  {
    that: "polls and yields every answer",
    make: polling((listing) => listing.length > 0),
    rejectedBy: "a subscription yields nothing while the listing stays the same",
    says: /yielded the same set twice \(\{.*\}\): compare sets before yielding, or use defineDiscovery/,
    also: 5,
  },
  {
    that: "repeats empty listings",
    make: polling((listing) => listing.length === 0),
    rejectedBy: "a subscription does not repeat an empty listing",
    says: /yielded the same set twice \(\{\}\)/,
    also: 3,
  },
  {
    that: "yields a listing for every event",
    make: comparing(() => false),
    rejectedBy: "a subscription yields nothing when an unchanged instance registers again",
    says: /yielded the same set twice/,
    also: 3,
  },
  {
    that: "compares listings by position",
    make: comparing((one, other) => JSON.stringify(one) === JSON.stringify(other)),
    rejectedBy: "a subscription yields nothing when only the order changes",
    says: /yielded the same set twice/,
  },
  {
    that: "compares only hosts and ports",
    make: comparing((one, other) => places(one).sort().join() === places(other).sort().join()),
    rejectedBy: "a subscription yields a new listing when metadata change",
    says: /compare metadata too/,
    also: 3,
  },
  {
    that: "loses changes that follow each other closely",
    make: throttling,
    rejectedBy: "a subscription yields the final listing after a burst of changes",
    says: /changes that come while one is being handled must not be lost/,
    also: 15,
  },
  {
    that: "queues listings for a slow consumer",
    make: queueing,
    rejectedBy: "a slow consumer receives the latest listing instead of a queue",
    says: /after 12 unread changes the next reads gave listings of .* keep only the newest unread listing/,
    also: 3,
  },
  {
    that: "notifies only the latest subscriber",
    make: singleSubscriber,
    rejectedBy: "every subscriber receives a first listing and all changes",
    says: /subscriptions are independent: the second must not take over from the first/,
  },
  {
    that: "closes a shared connection",
    make: closingForAll,
    rejectedBy: "a subscription that ends does not affect another one",
    says: /release only the resources of the subscription that ended, not shared ones/,
  },
  {
    that: "keeps its client in the module",
    make: sharingAClient(),
    rejectedBy: "a disposed discovery does not affect another one",
    says: /discoveries must not share state: keep it in the factory, not in the module/,
    also: 3,
  },
  {
    that: "allows only two subscriptions",
    make: onceOnly,
    rejectedBy: "a new subscription works after another one has ended",
    says: /no listing came .* each subscription begins with the current listing/,
    also: 3,
  },
];
