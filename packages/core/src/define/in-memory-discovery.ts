import { failure } from "../contract/discovery-error.js";
import type { Announcer, Listing, ServiceInstance } from "../contract/service-discovery.js";
import { type InstanceLike, instanceKey, normalizeListing } from "../listings/listing.js";
import { checkOptionNames } from "../options/options.js";
import { type ListingChannel, listingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";
import { type DefinedDiscovery, defineDiscovery } from "./define-discovery.js";
import { seriesReader } from "./series-reader.js";

/** A discovery for tests and examples, which the program fills itself. */
export interface InMemoryDiscovery extends DefinedDiscovery, Announcer {
  /** The current listing: instances from `set` and `add`, and announced ones. */
  readonly listing: Listing;
  /** Number of open subscriptions. */
  readonly subscribers: number;
  /** Replaces all instances except announced ones. */
  set(instances: Iterable<InstanceLike>): void;
  /** Adds instances. An instance with the key of a listed one replaces it. */
  add(...instances: InstanceLike[]): void;
  /** Removes instances, except announced ones. */
  remove(...instances: InstanceLike[]): void;
  /** Ends all open subscriptions with this error. New ones work. Default: `UNAVAILABLE`. */
  fail(error?: unknown): void;
  /** Ends all open subscriptions without an error. Subscribers get `ENDED`. */
  end(): void;
}

export interface InMemoryDiscoveryOptions {
  /** Default: `memory`. */
  readonly name?: string;
  /** Port for strings without one. */
  readonly defaultPort?: number;
}

/** @throws DiscoveryError `MALFORMED_RECORD` for an invalid instance, also from the methods */
export function inMemoryDiscovery(
  initial: Iterable<InstanceLike> = [],
  options: InMemoryDiscoveryOptions = {},
): InMemoryDiscovery {
  checkOptionNames("inMemoryDiscovery", options, ["name", "defaultPort"]);
  const { name = "memory" } = options;
  const sessions = new Set<ListingChannel>();
  /** By endpoint, because a restarted node has another id. */
  const announced = new Map<string, ServiceInstance>();
  let byHand: Listing = [];

  const report = (problem: Error) => {
    throw problem;
  };
  const reading = { ...options, name, report };
  const [readByHand, readAll] = [seriesReader(), seriesReader()];
  const listing = () => (announced.size === 0 ? byHand : readAll([...byHand, ...announced.values()], reading));
  const publish = () => {
    for (const session of sessions) session.push(listing());
  };
  const set = (instances: Iterable<InstanceLike>) => {
    byHand = readByHand(instances, reading);
    publish();
  };
  const except = (instances: InstanceLike[]) => {
    const keys = new Set(normalizeListing(instances, reading).map(instanceKey));
    return byHand.filter((instance) => !keys.has(instanceKey(instance)));
  };
  set(initial);
  const discovery = defineDiscovery({
    checkMs: Infinity,
    name,
    lookup: async () => listing(),
    subscribe({ signal }) {
      const session = listingChannel(signal);
      sessions.add(session);
      onAbort(signal, () => sessions.delete(session));
      session.push(listing());
      return session;
    },
    async announce(first) {
      // A copy, because its identity tells this announcement from a later one.
      let self = { ...first };
      const key = instanceKey({ host: self.host, port: self.port });
      announced.set(key, self);
      publish();
      return {
        async update(changed) {
          if (announced.get(key) === self) announced.set(key, changed);
          self = changed;
          publish();
        },
        async withdraw() {
          if (announced.get(key) === self) announced.delete(key);
          publish();
        },
      };
    },
  });
  return Object.defineProperties(
    Object.assign(discovery, {
      set,
      add: (...instances: InstanceLike[]) => set([...except(instances), ...instances]),
      remove: (...instances: InstanceLike[]) => set(except(instances)),
      fail(error: unknown = failure(name, "UNAVAILABLE", "it was made to fail.")) {
        for (const session of sessions) session.fail(error);
      },
      end() {
        for (const session of sessions) session.end();
      },
    }),
    { listing: { get: listing }, subscribers: { get: () => sessions.size } },
  ) as InMemoryDiscovery;
}
