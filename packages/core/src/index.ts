/**
 * The contract of Rollcall discoveries, and tools to write and combine them.
 *
 * @packageDocumentation
 */
export { Alarm } from "./alarm.js";
export { type Announcement, type Announcer, canAnnounce } from "./announcer.js";
export { type Backoff, type ExponentialBackoffOptions, exponentialBackoff } from "./backoff.js";
export { type Clock, sleep, systemClock, type Timer, wallTime } from "./clock.js";
export type { AnnouncerIfAny, Combined, WaitingOptions } from "./combinator.js";
export {
  type ConflatingChannel,
  conflatingChannel,
  type ListingChannel,
  listingChannel,
} from "./conflating-channel.js";
export { type DebounceOptions, debounce } from "./debounce.js";
export { type DefinedDiscovery, defineDiscovery } from "./define-discovery.js";
export { describeThrown, describeValue } from "./describe.js";
export { callSafely, detached, disown } from "./detached.js";
export {
  DISCOVERY_DEFAULTS,
  type DiscoveryDefinition,
  type Listed,
  type Registration,
  type SessionRequest,
} from "./discovery-definition.js";
export {
  DISCOVERY_ERROR_CODES,
  DiscoveryError,
  type DiscoveryErrorCode,
  type DiscoveryErrorDetails,
  isDiscoveryError,
  requireOption,
  toDiscoveryError,
} from "./discovery-error.js";
export { canonicalHost, type Endpoint, formatEndpoint, isHost, isIPv6, isPort, parseEndpoint } from "./endpoint.js";
export { type FallbackOptions, fallback } from "./fallback.js";
export { type InMemoryDiscovery, type InMemoryDiscoveryOptions, inMemoryDiscovery } from "./in-memory-discovery.js";
export {
  type InstanceLike,
  instanceKey,
  type NormalizeOptions,
  normalizeListing,
  sameListing,
  unreadable,
} from "./listing.js";
export { type MergeOptions, merge } from "./merge.js";
export { nearestNames } from "./nearest-names.js";
export {
  checkOptionNames,
  checkTlsNames,
  checkValues,
  listNames,
  type OptionRule,
  type OptionRules,
  optionRule,
  readOptions,
} from "./options.js";
export { type Random, shuffled, systemRandom } from "./random.js";
export type { RegistrationDefinition, RegistrationRequest } from "./registration-definition.js";
export { decodeText, fileError, hasUnencodedPassword, looksSecret, secretText, secretTexts } from "./secrets.js";
export type { AddressHints, DiscoveryRequest, ServiceDiscovery } from "./service-discovery.js";
export type { Listing, ServiceInstance } from "./service-instance.js";
export { type SupervisedDiscovery, type SuperviseOptions, supervise } from "./supervise.js";
export {
  type DiscoveryInspection,
  inspectDiscovery,
  isSupervised,
  type Supervised,
  type SupervisionStatus,
} from "./supervision-status.js";
export { filter, map } from "./transform.js";
