import { type ActorSystem, type OutputScope, outputScope } from "@rollcall/cluster/extension";
import { optionRule } from "@rollcall/core";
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
  /** Ends the wait. The message is sent all the same. */
  readonly signal?: AbortSignal | undefined;
}

/** Messages for all nodes that subscribe to a name. */
export interface Topic<T> {
  readonly name: string;
  /**
   * Sends a message to all subscribers, those of this node included. Await it to go no faster than the nodes that can be
   * reached.
   *
   * @returns the number of nodes that it was sent to; with `confirmed`, of those that have received it
   * @throws ActorError `INVALID_OPTION`, `INVALID_ARGUMENTS` if it does not match the schema, `NOT_SENDABLE`, `TOO_LARGE`, `SHUT_DOWN`;
   * with `confirmed` also `TIMED_OUT` or `CONGESTED`
   */
  publish(value: T, options?: PublishOptions): Promise<{ readonly nodes: number }>;
  /** Receives messages from now on. @throws ActorError `INVALID_OPTION` or `SHUT_DOWN` */
  subscribe(options?: SubscribeOptions): Subscription<T>;
}

/** What {@link topic} returns. */
export interface ClusterTopic<T> extends Topic<T> {
  /**
   * Lets all nodes forget the value that `keepLast` keeps, and the name when its subscriptions have ended. A node that
   * uses the name with `keepLast` afterwards keeps it again. Does not wait until the other nodes have received this.
   *
   * @throws ActorError `SHUT_DOWN`
   */
  release(): Promise<void>;
}

const PUBLISH_RULES = Object.freeze({ confirmed: optionRule.flag, signal: signalRule });

/**
 * A topic of the cluster: `topic<Price>(system, "prices")`.
 *
 * @param name the same on all nodes; any text of 1 to 200 characters
 * @throws ActorError `INVALID_OPTION`
 */
export function topic<T = unknown>(system: ActorSystem, name: string, options: TopicOptions<T> = {}): ClusterTopic<T> {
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
