import { setImmediate } from "node:timers/promises";
import type { OwnClient } from "./client.js";
import { Subscriber } from "./subscriber.js";

/** A connection takes no further subscription if it has so many more channels than subscriptions. */
const MAX_UNUSED_CHANNELS = 100;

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
  /** The subscriptions that the server has confirmed. Only they move, and only to a connection that has one. */
  readonly #confirmed = new WeakSet<Subscription>();

  /** @param create gives a client that is not connected yet */
  constructor(create: () => Promise<OwnClient>, onEmpty = () => {}) {
    this.#create = create;
    this.#onEmpty = onEmpty;
  }

  /** @returns the function that ends the subscription */
  add(subscription: Subscription): () => void {
    const subscriber = this.#usableFor(subscription.channel) ?? this.#connect();
    this.#connections.get(subscriber)?.add(subscription);
    subscriber.add([subscription.channel]).then(() => {
      this.#confirmed.add(subscription);
      subscription.onMessage();
      return this.#moveToNewest();
    }, subscription.onError);
    return () => {
      for (const each of this.#connections.keys()) this.#remove(each, subscription);
    };
  }

  #usableFor(channel: string): Subscriber | undefined {
    const [newest, subscriptions] = [...this.#connections].at(-1) ?? [];
    if (newest === undefined || newest.channels.has(channel)) return undefined;
    return newest.channels.size - (subscriptions?.size ?? 0) < MAX_UNUSED_CHANNELS ? newest : undefined;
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

  /** Moves the subscriptions to the newest connection that works. */
  async #moveToNewest(): Promise<void> {
    const all = [...this.#connections].flatMap(([from, subscriptions]) =>
      [...subscriptions].map((each) => ({ from, each })),
    );
    const confirmed = all.filter(({ each }) => this.#confirmed.has(each));
    const target = confirmed.at(-1)?.from;
    const moves = confirmed.filter(({ from }) => from !== target);
    if (target === undefined || moves.length === 0) return;
    try {
      await target.add(moves.map(({ each }) => each.channel));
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
