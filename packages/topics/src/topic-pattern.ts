import type { ActorSystem } from "@rollcall/cluster/extension";
import { list, text } from "@rollcall/cluster/internal";
import type { Gap, TopicEvent } from "./event-queue.js";
import { topicsOf } from "./node-topics.js";
import { carrierOf } from "./pattern-index.js";
import { type SubscribeOptions, type Subscription, subscription } from "./subscription.js";
import { checkPattern, type TopicOptions, validator } from "./topic-options.js";

/** What the subscriber of a pattern gets. `topic` is the name under which the value was published. */
export type PatternEvent<T> =
  { readonly kind: "message"; readonly topic: string; readonly value: T; readonly from: string } | Gap;

/** Events on the topics that match a pattern, for one loop. Leaving the loop ends the subscription. */
export interface PatternSubscription<T> extends AsyncIterable<PatternEvent<T>>, AsyncDisposable {
  /** As {@link Subscription.ready}. */
  readonly ready: Promise<void>;
}

/** All topics whose names begin alike. */
export interface TopicPattern<T> {
  readonly pattern: string;
  /** Receives messages from now on, but no last values. @throws ActorError `INVALID_OPTION` or `SHUT_DOWN` */
  subscribe(options?: SubscribeOptions): PatternSubscription<T>;
}

type Named<T> = { readonly topic: string; readonly value: T };

/**
 * The topics that match a pattern: `topicPattern<Order>(system, "orders.*")`.
 *
 * The messages of one node arrive in order, also across topics. A gap for messages from before two nodes met has no
 * exact number, and may concern topics that do not match.
 *
 * A matching message is encoded once more for each pattern, and has to leave room for both names. `explain()` lists the
 * pattern `orders.*` as `$pattern:orders.`.
 *
 * @param pattern ends with its only `*`, which stands for any characters, dots included
 * @throws ActorError `INVALID_OPTION`
 */
export function topicPattern<T = unknown>(
  system: ActorSystem,
  pattern: string,
  options: Pick<TopicOptions<T>, "schema"> = {},
): TopicPattern<T> {
  checkPattern(pattern, options);
  const topics = topicsOf(system);
  const carrier = carrierOf(pattern.slice(0, -1));
  const validate = validator(pattern, options.schema);
  const source = {
    services: topics.services,
    validate(carried: unknown): Named<T> {
      const [name, value] = list(carried);
      return { topic: text(name), value: validate(value) };
    },
    onDrop: topics.dropsOf(carrier),
    begin: topics.subscribe.bind(topics, carrier),
    end: topics.unsubscribe.bind(topics, carrier),
  };
  return { pattern, subscribe: (given = {}) => withNames(subscription(source, given)) };
}

function withNames<T>(carried: Subscription<Named<T>>): PatternSubscription<T> {
  const events = carried[Symbol.asyncIterator]();
  const iterator: AsyncIterator<PatternEvent<T>, undefined> = {
    async next() {
      const result = await events.next();
      return result.done ? { done: true, value: undefined } : { done: false, value: withName(result.value) };
    },
    async return() {
      await carried[Symbol.asyncDispose]();
      return { done: true, value: undefined };
    },
  };
  return { ...carried, [Symbol.asyncIterator]: () => iterator };
}

function withName<T>(event: TopicEvent<Named<T>>): PatternEvent<T> {
  if (event.kind === "gap") return event;
  return { kind: "message", topic: event.value.topic, value: event.value.value, from: event.from };
}
