import type { ActorServices } from "@rollcall/cluster/extension";
import { isCarrier, PatternIndex } from "./pattern-index.js";
import { Publisher } from "./publisher.js";
import type { TopicMessage } from "./topic-message.js";

/** Time after which a node that missed messages is told again, in milliseconds. */
const TELL_BEHIND_MS = 100;

const RESOLVED = Promise.resolve();

/** The publishers of one node, by topic. Those without subscribers are forgotten. */
export class Publishers {
  readonly patterns = new PatternIndex();
  readonly #services: ActorServices;
  readonly #send: (to: string, message: TopicMessage) => boolean;
  readonly #onBehind: () => void;
  readonly #publishers = new Map<string, Publisher>();
  /** Those with messages of this turn, and those with messages that could not be sent. */
  readonly #pending = new Set<Publisher>();
  /** The last one that was added to them. Most loops publish on one topic. */
  #latest: Publisher | undefined;
  readonly #behind = new Set<Publisher>();
  /** The first number of new publishers: higher than any number of those that were forgotten. */
  #firstNumber = 0;
  #hasPublished = false;
  /** Time at which {@link wake} must be called. */
  nextAt = Number.POSITIVE_INFINITY;

  /** @param onBehind called when {@link nextAt} is earlier than before */
  constructor(services: ActorServices, send: (to: string, message: TopicMessage) => boolean, onBehind: () => void) {
    this.#services = services;
    this.#send = send;
    this.#onBehind = onBehind;
  }

  get names(): Iterable<string> {
    return this.#publishers.keys();
  }

  get(name: string): Publisher | undefined {
    return this.#latest?.name === name ? this.#latest : this.#publishers.get(name);
  }

  of(name: string): Publisher {
    let publisher = this.#publishers.get(name);
    if (publisher === undefined) {
      const onBehind = () => {
        this.#behind.add(publisher as Publisher);
        this.nextAt = Math.min(this.nextAt, this.#services.node.clock.now() + TELL_BEHIND_MS);
        this.#onBehind();
      };
      // Earlier messages may have matched a pattern. A number above 0 is a gap for a subscription that was ready then.
      const first = Math.max(this.#firstNumber, this.#hasPublished && isCarrier(name) ? 1 : 0);
      this.patterns.count(name, 1);
      publisher = new Publisher(name, first, { services: this.#services, send: this.#send, onBehind });
      this.#publishers.set(name, publisher);
    }
    return publisher;
  }

  /** Like {@link of}, for a message that is sent at the end of this turn. */
  publish(name: string): Publisher {
    if (this.#latest?.name === name) return this.#latest;
    const publisher = this.of(name);
    if (this.#pending.size === 0) void RESOLVED.then(this.#flushSoon);
    this.#pending.add(publisher);
    this.#latest = publisher;
    this.#hasPublished = true;
    return publisher;
  }

  unsubscribed(nodeId: string, name: string): void {
    const publisher = this.#publishers.get(name);
    if (publisher === undefined) return;
    publisher.lose(nodeId);
    this.#forgetUnused(publisher);
  }

  /** The node has left or is down. */
  gone(nodeId: string): void {
    for (const publisher of [...this.#publishers.values()]) {
      publisher.gone(nodeId);
      this.#forgetUnused(publisher);
    }
  }

  /** Tells nodes that they have missed messages. */
  wake(now: number): void {
    if (now < this.nextAt) return;
    for (const publisher of this.#behind) if (publisher.tellBehind()) this.#behind.delete(publisher);
    this.nextAt = this.#behind.size > 0 ? now + TELL_BEHIND_MS : Number.POSITIVE_INFINITY;
  }

  /** Sends what was published. This node stops. */
  stop(): void {
    this.flush();
    for (const publisher of this.#publishers.values()) publisher.stop();
  }

  /** After the other work of this turn, and the reactions to it. */
  readonly #flushSoon = (): void => process.nextTick(this.flush);

  /** Sends what was published. */
  readonly flush = (): void => {
    const pending = [...this.#pending];
    this.#pending.clear();
    this.#latest = undefined;
    for (const publisher of pending) {
      publisher.flush();
      this.#forgetUnused(publisher);
    }
  };

  #forgetUnused(publisher: Publisher): void {
    if (!publisher.isUnused) return;
    if (publisher === this.#latest) this.#latest = undefined;
    if (this.#publishers.delete(publisher.name)) this.patterns.count(publisher.name, -1);
    this.#firstNumber = Math.max(this.#firstNumber, publisher.next);
  }
}
