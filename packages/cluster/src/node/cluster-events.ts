import type { TurnScheduler } from "@rollcall/core/internal";
import type {
  LeadershipChange,
  Member,
  Membership,
  MembershipChange,
  ReachabilityChange,
} from "@rollcall/membership/internal";

/** The complete state. The first event of a subscription, and the one after `lagged`. */
export interface SnapshotEvent {
  readonly kind: "snapshot";
  readonly membership: Membership;
  readonly leader: Member | undefined;
}

/** The subscriber was too slow and missed `missed` events. A snapshot follows. */
export interface LaggedEvent {
  readonly kind: "lagged";
  readonly missed: number;
}

export type ClusterEvent = SnapshotEvent | MembershipChange | ReachabilityChange | LeadershipChange | LaggedEvent;

type Change = MembershipChange | ReachabilityChange | LeadershipChange;

/**
 * Passes every change to every subscriber, in order. At most `buffered` events wait for a slow subscriber. Beyond
 * that it misses events, receives their number, and continues with a snapshot.
 */
export class ClusterEvents implements AsyncIterable<ClusterEvent> {
  readonly snapshot: () => SnapshotEvent;
  readonly buffered: number;
  readonly turns: TurnScheduler;
  /** The subscriptions that have not ended. */
  readonly subscriptions = new Set<Subscription>();
  #ended = false;

  constructor(snapshot: () => SnapshotEvent, buffered: number, turns: TurnScheduler) {
    this.snapshot = snapshot;
    this.buffered = buffered;
    this.turns = turns;
  }

  /** Subscribes from now on. Ends when the system has terminated. */
  [Symbol.asyncIterator](): AsyncIterableIterator<ClusterEvent> {
    const subscription = new Subscription(this);
    this.subscriptions.add(subscription);
    if (this.#ended) subscription.end();
    return subscription;
  }

  publish(change: Change): void {
    for (const subscription of this.subscriptions) subscription.push(change);
  }

  end(): void {
    this.#ended = true;
    for (const subscription of [...this.subscriptions]) subscription.end();
  }
}

class Subscription implements AsyncIterableIterator<ClusterEvent> {
  readonly #events: ClusterEvents;
  #queue: ClusterEvent[];
  #missed = 0;
  #ended = false;
  /** Reads that wait for an event, oldest first. */
  #readers: ((result: IteratorResult<ClusterEvent>) => void)[] = [];

  constructor(events: ClusterEvents) {
    this.#events = events;
    this.#queue = [events.snapshot()];
  }

  push(change: Change): void {
    const reader = this.#readers.shift();
    if (reader !== undefined) {
      const { turns } = this.#events;
      const deliver = () => reader({ done: false, value: change });
      if (turns.tryStep()) deliver();
      else void turns.step().then(deliver);
    } else if (this.#missed > 0) {
      this.#missed++;
    } else if (this.#queue.length < this.#events.buffered) {
      this.#queue.push(change);
    } else {
      this.#missed = this.#queue.length + 1;
      this.#queue = [];
    }
  }

  next(): Promise<IteratorResult<ClusterEvent>> {
    if (this.#missed > 0) {
      const missed = this.#missed;
      this.#missed = 0;
      this.#queue.push(this.#events.snapshot());
      return Promise.resolve({ done: false, value: { kind: "lagged", missed } });
    }
    const value = this.#queue.shift();
    // Otherwise a loop over many waiting events would block the event loop.
    if (value !== undefined) {
      const result = { done: false, value } as const;
      const { turns } = this.#events;
      return turns.tryStep() ? Promise.resolve(result) : turns.step().then(() => result);
    }
    if (this.#ended) return Promise.resolve({ done: true, value: undefined });
    return new Promise((resolve) => {
      this.#readers.push(resolve);
    });
  }

  return(): Promise<IteratorResult<ClusterEvent>> {
    this.#queue = [];
    this.#missed = 0;
    this.end();
    return Promise.resolve({ done: true, value: undefined });
  }

  /** Ends the subscription. Waiting events can still be read. */
  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#events.subscriptions.delete(this);
    for (const reader of this.#readers.splice(0)) reader({ done: true, value: undefined });
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<ClusterEvent> {
    return this;
  }
}
