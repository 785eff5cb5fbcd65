import { type Endpoint, formatEndpoint, type ServiceInstance } from "@rollcall/core";
import { canonicalHost } from "@rollcall/core/internal";
import type { MembershipView } from "./collaborators.js";

/** How the last attempt failed. */
export interface AttemptFailure {
  readonly code: string;
  readonly reason: string;
  /** Whether a peer answered with a rejection. */
  readonly answered: boolean;
}

/** An explicit request for an endpoint, listed or not. */
export interface JoinRequest {
  readonly id: number;
  readonly maxAttempts: number;
  /** Failed attempts since the request. */
  attempts: number;
}

/** The state of an endpoint. Only the join machine changes it. */
export interface EndpointRecord {
  readonly key: string;
  readonly endpoint: Endpoint;
  instance: ServiceInstance;
  /** Whether the newest listing contains it. */
  listed: boolean;
  /** {@link NO_REQUESTS} for most endpoints, because there can be thousands. */
  requests: Map<number, JoinRequest>;
  underWay: boolean;
  /** Whether the handshake or the id in the listing showed that it is this node. */
  self: boolean;
  /** Node id of the peer that answered here. A member can be listed under an address other than its own. */
  boundTo: string | undefined;
  /** When `self` and `boundTo` were found. */
  answeredAt: number;
  attempts: number;
  /** Consecutive failures. */
  failures: number;
  /** Backoff: no attempt before this time. */
  retryAt: number;
  /**
   * No attempt before this time, because the endpoint will probably join by itself. `undefined` until the delay is
   * drawn.
   */
  spreadUntil: number | undefined;
  last: AttemptFailure | undefined;
}

/** Shared by all records without a request. Never modified. */
const NO_REQUESTS: EndpointRecord["requests"] = new Map();

export function newRecord(key: string, instance: ServiceInstance): EndpointRecord {
  return {
    key,
    endpoint: Object.freeze({ host: instance.host, port: instance.port }),
    instance,
    listed: false,
    requests: NO_REQUESTS,
    underWay: false,
    self: false,
    boundTo: undefined,
    answeredAt: Number.NEGATIVE_INFINITY,
    attempts: 0,
    failures: 0,
    retryAt: Number.NEGATIVE_INFINITY,
    spreadUntil: undefined,
    last: undefined,
  };
}

export function addRequest(record: EndpointRecord, request: JoinRequest): void {
  if (record.requests === NO_REQUESTS) record.requests = new Map();
  record.requests.set(request.id, request);
}

export function clearRequests(record: EndpointRecord): void {
  record.requests = NO_REQUESTS;
}

/** Resets a record to the state of a new one. An attempt in progress continues. */
export function resetRecord(record: EndpointRecord): void {
  record.self = false;
  record.boundTo = undefined;
  record.attempts = record.underWay ? 1 : 0;
  clearFailures(record);
}

/** Ends all delays, but keeps the node id of the peer. */
export function clearFailures(record: EndpointRecord): void {
  record.failures = 0;
  record.retryAt = Number.NEGATIVE_INFINITY;
  record.spreadUntil = undefined;
  record.last = undefined;
}

/** The key of an endpoint, equal for all spellings of its host. */
export function endpointKey({ host, port }: Endpoint): string {
  return formatEndpoint({ host: canonicalHost(host), port });
}

/** Marks this node itself. */
export const SELF = Symbol("self");

/** The node id of the member that an endpoint leads to, this node, or `undefined` if it leads to no member. */
export type EndpointOwner = string | typeof SELF | undefined;

/**
 * Compares the address first, then the peer that answered there, because a member can be listed under another
 * address. Last comes the id in the listing, because nodes announce themselves with their node id.
 */
export function memberBehind(
  record: EndpointRecord,
  membership: Pick<MembershipView, "memberAt" | "isMember">,
  selfId: string | undefined,
): EndpointOwner {
  const { id } = record.instance;
  if (record.self || (selfId !== undefined && id === selfId)) return SELF;
  const found = membership.memberAt(record.endpoint);
  if (found !== undefined) return found === selfId ? SELF : found;
  if (record.boundTo !== undefined && membership.isMember(record.boundTo)) return record.boundTo;
  return id !== undefined && membership.isMember(id) ? id : undefined;
}
