import { setImmediate } from "node:timers/promises";
import type { OwnClient } from "./client.js";
import { Subscriber } from "./subscriber.js";

export interface Subscription {
  readonly channel: string;
  /** Also called without a message when the server has begun to send messages. */
  onMessage(message?: string): void;
  onError(error: unknown): void;
}

/**
 * The subscriptions of several discoveries to one server, which share one connection.
 *
 * A subscription begins again if it has missed a change, because its connection may be dead. That connection still has
 * the channel, so nothing could test it. The subscription therefore gets a new connection. Once that works, the other
 * subscriptions move there, too. They keep their old connection until then, so they miss nothing and need not read again.
 */
export class Subscriptions {
  readonly #create: () => Promise<OwnClient>;
  readonly #onEmpty: () => void;
  /** The connections with their subscriptions, oldest first. */
  readonly #connections = new Map<Subscriber, Set<Subscription>>();

  /** @param create gives a client that is not connected yet */
  constructor(create: () => Promise<OwnClient>, onEmpty = () => {}) {
    this.#create = create;
    this.#onEmpty = onEmpty;
  }

  /** @returns the function that ends the subscription */
  add(subscription: Subscription): () => void {
    const newest = [...this.#connections.keys()].at(-1);
    const subscriber = newest === undefined || newest.channels.has(subscription.channel) ? this.#connect() : newest;
    this.#connections.get(subscriber)?.add(subscription);
    subscriber.add([subscription.channel]).then(() => {
      subscription.onMessage();
      return this.#takeOver(subscriber);
    }, subscription.onError);
    return () => {
      for (const each of this.#connections.keys()) this.#remove(each, subscription);
    };
  }

  #connect(): Subscriber {
    const subscriptions = new Set<Subscription>();
    const subscriber = new Subscriber(this.#create(), {
      message(channel, message) {
        for (const each of subscriptions) if (each.channel === channel) each.onMessage(message);
      },
      lost(error) {
        for (const each of [...subscriptions]) each.onError(error);
      },
    });
    this.#connections.set(subscriber, subscriptions);
    return subscriber;
  }

  /** Moves the subscriptions of all older connections to one that works. */
  async #takeOver(target: Subscriber): Promise<void> {
    const all = [...this.#connections];
    const older = all.slice(
      0,
      Math.max(
        0,
        all.findIndex(([subscriber]) => subscriber === target),
      ),
    );
    const moves = older.flatMap(([from, subscriptions]) => [...subscriptions].map((each) => ({ from, each })));
    const missing = new Set(moves.map(({ each }) => each.channel)).difference(target.channels);
    if (moves.length === 0) return;
    try {
      if (missing.size > 0) await target.add([...missing]);
    } catch {
      // They stay on their old connections, which report their own failures.
      return;
    }
    const moved = moves.filter(({ from, each }) => this.#connections.get(from)?.has(each));
    for (const { each } of moved) this.#connections.get(target)?.add(each);
    // An earlier message may have arrived on the old connection in the same turn.
    await setImmediate();
    for (const { from, each } of moved) if (this.#connections.get(target)?.has(each)) this.#remove(from, each);
  }

  #remove(subscriber: Subscriber, subscription: Subscription): void {
    const subscriptions = this.#connections.get(subscriber);
    if (!subscriptions?.delete(subscription) || subscriptions.size > 0) return;
    this.#connections.delete(subscriber);
    void subscriber.close();
    if (this.#connections.size === 0) this.#onEmpty();
  }
}
