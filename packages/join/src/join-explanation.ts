import { type EndpointOwner, type EndpointRecord, SELF } from "./endpoint-record.js";

/** Why a node has other members, or has none. The codes are stable. */
export const JOIN_SITUATIONS = Object.freeze({
  NOT_STARTED: "start() has not been called",
  STOPPED: "stop() has been called",
  JOINED: "the cluster has other members",
  NO_DISCOVERY: "there is no discovery, and join() has not been called",
  DISCOVERY_PENDING: "the discovery has not delivered a listing yet",
  DISCOVERY_FAILING: "the discovery has not delivered a listing yet, and its last session failed",
  NOTHING_LISTED: "the listing is empty",
  ONLY_SELF_LISTED: "the listing contains only this node",
  TRYING: "the first attempts are in progress, or about to start",
  REJECTED: "peers have rejected this node",
  UNREACHABLE: "none of the endpoints responded",
} as const);

export type JoinSituation = keyof typeof JOIN_SITUATIONS;

/**
 * The state of an endpoint.
 *
 * - `waiting`: it will be tried when another attempt can start, or when new nodes have had time to join by themselves
 * - `attempting`: an attempt is in progress
 * - `backing-off`: the last attempt failed, and the next one is due later
 * - `joined`: it leads to a member
 * - `self`: it leads to this node
 */
export type EndpointState = "waiting" | "attempting" | "backing-off" | "joined" | "self";

export interface EndpointExplanation {
  /** `host:port`. */
  readonly endpoint: string;
  readonly state: EndpointState;
  /** Whether the newest listing contains it. */
  readonly listed: boolean;
  /** Whether `join()` requested it. */
  readonly requested: boolean;
  /** Its id in the listing. */
  readonly id?: string;
  /** The member's node id, if `joined`. */
  readonly nodeId?: string;
  /** Attempts since it was first listed or requested. */
  readonly attempts: number;
  /** The failure of the last attempt. Absent after a success. */
  readonly lastCode?: string;
  readonly lastReason?: string;
  /** Whether `lastCode` is a peer's rejection. Otherwise there was no answer. */
  readonly lastAnswered?: boolean;
  /**
   * Milliseconds until the next attempt; 0 if it only waits for other attempts to end. Only if `waiting` or
   * `backing-off`.
   */
  readonly nextRetryInMs?: number;
}

export interface DiscoveryExplanation {
  readonly name: string;
  /** `retrying`: the session failed or ended. The last listing stays in force until the next one. */
  readonly state: "idle" | "opening" | "live" | "retrying";
  /** Instances in the last listing. Absent before the first one. */
  readonly listed?: number;
  readonly listingAgeMs?: number;
  /** Why the last session failed. It stays after the recovery. */
  readonly lastError?: { readonly code: string; readonly message: string };
  /** The last problem that did not end a session, such as an unreadable record that was left out. */
  readonly lastProblem?: { readonly code: string; readonly message: string };
  /** Number of such problems. */
  readonly problems: number;
  /** Consecutive failed sessions. */
  readonly failures: number;
  readonly retryInMs?: number;
}

/** The state of a scheduler as plain data. It shows why a node has no other members. */
export interface JoinExplanation {
  readonly situation: { readonly code: JoinSituation; readonly message: string };
  /** Including this node. */
  readonly members: number;
  readonly attemptsUnderWay: number;
  /** Attempts since the start, and the failed ones by code. */
  readonly totals?: { readonly attempts: number; readonly failures: Readonly<Record<string, number>> };
  readonly maxConcurrentJoins: number;
  /** Absent without a discovery. */
  readonly discovery?: DiscoveryExplanation;
  /** In the order in which they were first listed or requested. */
  readonly endpoints: readonly EndpointExplanation[];
  /** Endpoints of the newest listing that were left out because of `maxEndpoints`. */
  readonly leftOut: number;
}

export function explainEndpoint(record: EndpointRecord, memberAt: EndpointOwner, now: number): EndpointExplanation {
  const { last } = record;
  const state = stateOf(record, memberAt, now);
  const dueAt = record.requests.size > 0 ? record.retryAt : Math.max(record.retryAt, record.spreadUntil ?? now);
  return {
    endpoint: record.key,
    state,
    listed: record.listed,
    requested: record.requests.size > 0,
    ...(record.instance.id === undefined ? {} : { id: record.instance.id }),
    ...(typeof memberAt === "string" ? { nodeId: memberAt } : {}),
    attempts: record.attempts,
    ...(last === undefined ? {} : { lastCode: last.code, lastReason: last.reason, lastAnswered: last.answered }),
    ...(state === "waiting" || state === "backing-off" ? { nextRetryInMs: Math.max(0, Math.ceil(dueAt - now)) } : {}),
  };
}

function stateOf(record: EndpointRecord, memberAt: EndpointOwner, now: number): EndpointState {
  if (memberAt === SELF) return "self";
  if (memberAt !== undefined) return "joined";
  if (record.underWay) return "attempting";
  return record.retryAt > now ? "backing-off" : "waiting";
}
