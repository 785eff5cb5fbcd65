import { nextTick } from "@rollcall/core/internal";
import { isCarrier, PatternIndex } from "./pattern-index.js";
import { Publisher, type PublisherContext } from "./publisher.js";

const RESOLVED = Promise.resolve();

/** The publishers of one node, by topic. Those without subscribers are forgotten. */
export class Publishers {
  readonly patterns = new PatternIndex();
  readonly #context: PublisherContext;
  readonly #publishers = new Map<string, Publisher>();
  /** Those with messages of this turn. */
  readonly #pending = new Set<Publisher>();
  /** The last one that was added to them. Most loops publish on one topic. */
  #latest: Publisher | undefined;
  /** The first number of new publishers: higher than any number of those that were forgotten. */
  #firstNumber = 0;
  #hasPublished = false;

  constructor(context: PublisherContext) {
    this.#context = context;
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
      // Earlier messages may have matched a pattern. A number above 0 is a gap for a subscription that was ready then.
      const first = Math.max(this.#firstNumber, this.#hasPublished && isCarrier(name) ? 1 : 0);
      this.patterns.count(name, 1);
      publisher = new Publisher(name, first, this.#context);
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
    publisher.subscribers.delete(nodeId);
    this.#forgetUnused(publisher);
  }

  /** The node has left or is down. */
  gone(nodeId: string): void {
    for (const publisher of [...this.#publishers.values()]) {
      publisher.gone(nodeId);
      this.#forgetUnused(publisher);
    }
  }

  /** Sends what was published. This node stops. */
  stop(): void {
    this.flush();
    for (const publisher of this.#publishers.values()) publisher.stop();
  }

  /** After the other work of this turn, and the reactions to it. */
  readonly #flushSoon = (): void => nextTick(this.flush);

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
