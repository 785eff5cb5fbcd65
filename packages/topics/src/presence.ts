import { type ActorServices, type ActorSystem, actorsOf } from "@rollcall/cluster/extension";
import { NodePresence, type PresenceChange, type Present } from "./node-presence.js";
import { type SubscribeOptions, type Subscription, subscription } from "./subscription.js";
import { topicsOf } from "./topic.js";
import { checkName } from "./topic-options.js";

/** Who or what is present in the cluster: users, devices, workers. */
export interface Presence<Meta = unknown> {
  /**
   * Says that a key is present on this node, until the returned object is disposed or the node is gone. A key can be
   * present several times, on one node or on several.
   *
   * @param meta can contain what messages can contain
   * @throws ActorError `NOT_SENDABLE`
   */
  track(key: string, meta?: Meta): AsyncDisposable;
  /** What is present on all members that can be reached. */
  list(): Promise<readonly Present<Meta>[]>;
  /** Reports changes from now on. After a gap, call {@link list} again. */
  subscribe(options?: SubscribeOptions): Subscription<PresenceChange<Meta>>;
}

const known = new WeakMap<ActorServices, Map<string, NodePresence>>();

/**
 * Who is present under a name: `presence(system, "room:42")`.
 *
 * @param name the same on all nodes; any text of 1 to 200 characters
 * @throws ActorError `INVALID_OPTION`
 */
export function presence<Meta = unknown>(system: ActorSystem, name: string): Presence<Meta> {
  checkName("name of a presence", name);
  const services = actorsOf(system);
  const all = known.get(services) ?? new Map<string, NodePresence>();
  known.set(services, all);
  const here = (): NodePresence => {
    let found = all.get(name);
    if (found === undefined) {
      found = new NodePresence(services, topicsOf(services), name, () => all.delete(name));
      all.set(name, found);
    }
    return found;
  };
  return {
    track(key, meta) {
      checkName("key", key);
      const end = here().track(key, meta);
      return { [Symbol.asyncDispose]: async () => end() };
    },
    list: async () => (await here().list()) as readonly Present<Meta>[],
    subscribe(options = {}) {
      const used = here();
      const source = {
        services,
        validate: (value: unknown) => value as PresenceChange<Meta>,
        begin: used.subscribe.bind(used),
        end: used.unsubscribe.bind(used),
      };
      return subscription(source, options);
    },
  };
}
