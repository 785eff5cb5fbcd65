/**
 * Events for all nodes of a cluster: topics, and who is present.
 *
 * @packageDocumentation
 */
export type { Overflow, TopicEvent } from "./event-queue.js";
export { type ClusterPresence, type Presence, presence, type Tracked } from "./presence.js";
export type { PresenceChange, PresenceUpdate, Present } from "./presence-table.js";
export type { SubscribeOptions, Subscription } from "./subscription.js";
export { type ClusterTopic, type PublishOptions, type Topic, topic } from "./topic.js";
export type { TopicOptions } from "./topic-options.js";
export { type PatternEvent, type PatternSubscription, type TopicPattern, topicPattern } from "./topic-pattern.js";
