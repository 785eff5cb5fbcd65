import { type ActorSystem, type OutputScope, outputScope } from "@rollcall/cluster/extension";
import { optionRule, requireSameVersion } from "@rollcall/core/internal";
import { type NodeTopics, topicsOf } from "./node-topics.js";
import type { Subscriber } from "./receiver.js";
import { type SubscribeOptions, type Subscription, subscription } from "./subscription.js";
import {
  checkOptions,
  checkTopic,
  looksLikePattern,
  signalRule,
  type TopicOptions,
  validator,
} from "./topic-options.js";

export interface PublishOptions {
  /** Whether to wait until the nodes have received the message. Default false. */
  readonly confirmed?: boolean | undefined;
  /** When this signal aborts, `publish` stops waiting. The message is still sent. */
  readonly signal?: AbortSignal | undefined;
}

/** A topic delivers messages to all nodes that subscribe to its name. */
export interface Topic<T> {
  readonly name: string;
  /**
   * Sends a message to all subscribers, including the subscribers on this node. Await the result, so that you do not
   * publish faster than the reachable nodes can receive.
   *
   * - Without `await`, up to 256 MiB wait for each node, and the rest becomes a gap. A loop without `await` also leaves
   *   the subscribers of this node no time, so they keep only what fits into their queues.
   * - The promise does not wait for an unreachable node. That node gets up to `settings.association.maxUnsentBytes`
   *   when it is back, and a gap for the rest.
   * - What a node publishes after `joined()` and before `shutdown()` is sent to all reachable members.
   * - The first messages of a node wait up to 5 s until it is up, and up to 5 s more until it knows the subscriptions.
   *   They fail with `CONGESTED` beyond 10,000 waiting messages before the node is up, and beyond a million afterwards.
   * - A message can have `settings.actors.maxMessageBytes`, less the topic's name and 50 bytes. Calls overtake a large
   *   message, and later messages of this node wait for it.
   *
   * @returns the number of nodes to which the message was sent. With `confirmed`, the number of nodes that have
   * received the message
   * @throws ActorError `INVALID_OPTION`, `NOT_SENDABLE`, `TOO_LARGE` or `SHUT_DOWN`; `INVALID_ARGUMENTS` if the message
   * does not match the schema; with `confirmed`, also `TIMED_OUT` or `CONGESTED`
   */
  publish(value: T, options?: PublishOptions): Promise<{ readonly nodes: number }>;
  /** Receives messages from now on. @throws ActorError `INVALID_OPTION` or `SHUT_DOWN` */
  subscribe(options?: SubscribeOptions): Subscription<T>;
}

/** What {@link topic} returns. */
export interface ClusterTopic<T> extends Topic<T> {
  /**
   * Makes all nodes forget the value that `keepLast` has kept. The nodes also forget the topic's name once its
   * subscriptions have ended. If a node uses the name with `keepLast` afterwards, that node keeps the last value again.
   * This method does not wait until the other nodes have received the request.
   *
   * @throws ActorError `SHUT_DOWN`
   */
  release(): Promise<void>;
}

const PUBLISH_RULES = Object.freeze({ confirmed: optionRule.flag, signal: signalRule });

/**
 * Returns a topic of the cluster: `topic<Price>(system, "prices")`.
 *
 * The cost of a subscription does not depend on the number of other topics. Nodes without this package receive nothing
 * and delay nothing.
 *
 * @param name a string of 1 to 200 characters that does not begin with `$pattern:` or `$presence:`. Use the same name on
 * all nodes
 * @throws ActorError `INVALID_OPTION`
 */
export function topic<T = unknown>(system: ActorSystem, name: string, options: TopicOptions<T> = {}): ClusterTopic<T> {
  requireSameVersion("@rollcall/topics", system);
  checkTopic(name, options as TopicOptions<never>);
  const topics = topicsOf(system);
  const validate = validator(name, options.schema);
  const { keepLast = false, literal = false } = options;
  if (keepLast) topics.keepLast(name);
  const source = {
    services: topics.services,
    validate,
    onDrop: topics.dropsOf(name),
    begin(subscriber: Subscriber) {
      if (!literal && looksLikePattern(name)) warnOfPattern(topics, name);
      if (keepLast) topics.keepLast(name);
      return topics.subscribe(name, subscriber);
    },
    end: topics.unsubscribe.bind(topics, name),
  };
  const send = (value: unknown, given: PublishOptions | undefined) => {
    const nodes = given?.confirmed
      ? topics.publishConfirmed(name, value, keepLast, given.signal)
      : topics.publish(name, value, keepLast);
    return typeof nodes === "number" ? sentTo(nodes) : nodes.then(sentTo);
  };
  /** The message of an actor with a storage waits for its commit. */
  const sendIn = (scope: OutputScope, value: unknown, given: PublishOptions | undefined) =>
    scope.send(value, (held) => send(held, given));
  return {
    name,
    publish(value, given) {
      try {
        if (given !== undefined) checkOptions("publish()", given, PUBLISH_RULES);
        given?.signal?.throwIfAborted();
        const checked = validate(value);
        const scope = outputScope();
        return scope === undefined ? send(checked, given) : sendIn(scope, checked, given);
      } catch (error) {
        return Promise.reject(error);
      }
    },
    subscribe: (given = {}) => subscription<T>(source, given),
    // It must not overtake a message that waits for a commit.
    release: async () => await (outputScope()?.send(name, (held) => topics.release(held)) ?? topics.release(name)),
  };
}

function warnOfPattern(topics: NodeTopics, name: string): void {
  if (topics.hasWarnedOfPattern) return;
  topics.hasWarnedOfPattern = true;
  const advice = "Use topicPattern() for a pattern, or set literal: true if the name is meant as it is written";
  topics.services.node.logger.warn(
    { topic: name, advice },
    "the name of a topic looks like a pattern, but matches only itself",
  );
}

/** The results of publishing, by number of nodes: most calls return one that exists. */
const results: Promise<{ readonly nodes: number }>[] = [];

function sentTo(nodes: number): Promise<{ readonly nodes: number }> {
  results[nodes] ??= Promise.resolve(Object.freeze({ nodes }));
  return results[nodes];
}
