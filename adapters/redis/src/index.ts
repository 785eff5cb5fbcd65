/**
 * Rollcall discovery with Redis 5 or newer, or Valkey: one expiring key for each instance, and a message for each
 * change.
 *
 * @packageDocumentation
 */

export type { RedisClient } from "./client.js";
export { redisAdapter } from "./description.js";
export { redisDiscovery } from "./discovery.js";
export type { RedisDiscoveryOptions, RedisTls, RedisUser } from "./options.js";
