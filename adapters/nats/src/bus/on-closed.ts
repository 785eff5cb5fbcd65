import type { NatsClient } from "./bus.js";

type Listener = (reason: unknown) => void;

const listenersOf = new WeakMap<NatsClient, Set<Listener>>();

/**
 * Calls the listener when an open client is closed. The listeners of a client share one callback of `closed()`, because
 * a promise keeps its callbacks, and a shared client outlives many buses.
 *
 * @returns a function that removes the listener
 */
export function onClosed(client: NatsClient, listener: Listener): () => void {
  const listeners = listenersOf.get(client) ?? listenTo(client);
  listeners.add(listener);
  return () => listeners.delete(listener);
}

function listenTo(client: NatsClient): Set<Listener> {
  const listeners = new Set<Listener>();
  listenersOf.set(client, listeners);
  void client.closed().then((reason) => {
    for (const listener of listeners) listener(reason);
  });
  return listeners;
}
