import { type Clock, DiscoveryError, type InstanceLike, isDiscoveryError, type Random } from "@rollcall/core";
import { RecentRemovals } from "@rollcall/core/adapter";
import type { ApiClient, Snapshot } from "../api/api-client.js";
import { Expired } from "../api/failures.js";
import type { Collection } from "./collection.js";

/** A shorter watch without events is an error, because the client would otherwise reconnect without a pause. */
const TOO_SHORT_MS = 1_000;

export interface SessionOptions {
  readonly name: string;
  readonly watchMs: number;
  readonly inactivityMs: number;
  readonly clock: Clock;
  readonly random: Random;
}

/**
 * Lists the collection and then watches it. Three events are normal and do not end the session. When the server ends
 * the watch, a new one continues. When the server no longer has the events (410), the collection is listed again.
 * It is also listed again when a watch neither sends data nor ends, because a proxy may hold back its events.
 *
 * @throws DiscoveryError for any other fault
 */
export async function* watchCollection(
  api: ApiClient,
  collection: Collection,
  options: SessionOptions,
  signal: AbortSignal,
): AsyncGenerator<InstanceLike[]> {
  const { name, inactivityMs, clock, random } = options;
  // Clients may not rely on bookmarks ("Kubernetes API Concepts"), so only its end shows that a quiet watch works.
  const watchMs = options.watchMs < inactivityMs ? options.watchMs : 0.8 * inactivityMs;
  // An event is a change that was made on purpose. A new listing may come from a restored database.
  const removals = new RecentRemovals(clock);
  let version = await relist(api, collection, name, signal);
  yield removals.follow(collection.instances(), false);
  /** Whether the last step was a new listing after 410. */
  let hasRelisted = false;
  for (;;) {
    const begun = clock.now();
    const before = version;
    try {
      const watch = { resourceVersion: version, watchMs: watchMs * (1 - 0.1 * random()), inactivityMs };
      for await (const events of api.watch(watch, signal)) {
        for (const event of events) {
          collection.apply(event);
          version = event.object?.metadata?.resourceVersion ?? version;
        }
        if (events.length > 0) hasRelisted = false;
        if (events.some(({ type }) => type !== "BOOKMARK")) yield removals.follow(collection.instances(), true);
      }
    } catch (error) {
      const isExpired = error instanceof Expired;
      if (!isExpired && !(isDiscoveryError(error) && error.code === "TIMED_OUT")) throw error;
      if (isExpired && hasRelisted) throw stale(name, "watched", error);
      version = await relist(api, collection, name, signal);
      yield removals.follow(collection.instances(), false);
      hasRelisted = isExpired;
      continue;
    }
    if (signal.aborted) return;
    if (version === before && clock.now() - begun < TOO_SHORT_MS) {
      const message = `${name}: the server ended the watch at once. Check whether a proxy cuts long requests.`;
      throw new DiscoveryError("UNAVAILABLE", message, { adapter: name });
    }
    // A server that has lost etcd still serves watches from its cache. The request uses the connection of the watch.
    await api.probe(signal);
    hasRelisted = false;
  }
}

/** Lists the collection and returns its version. If the pages expire before the last one, it starts over once. */
export async function relist(
  api: ApiClient,
  collection: Collection,
  name: string,
  signal: AbortSignal,
): Promise<string> {
  let snapshot: Snapshot;
  try {
    snapshot = await api.list(signal);
  } catch (error) {
    if (!(error instanceof Expired)) throw error;
    snapshot = await api.list(signal).catch((again) => {
      throw again instanceof Expired ? stale(name, "read to the end", again) : again;
    });
  }
  collection.replace(snapshot);
  return snapshot.resourceVersion;
}

function stale(name: string, what: string, cause: Error): DiscoveryError {
  const message = `${name}: the listing expired before it could be ${what} (410): ${cause.message}`;
  return new DiscoveryError("UNAVAILABLE", message, { adapter: name, cause });
}
