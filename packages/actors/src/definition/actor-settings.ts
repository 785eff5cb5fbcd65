import type { CallInterceptor } from "../interception/interceptors.js";
import type { WireType } from "./wire-types.js";

/** Settings for actors. Durations are milliseconds. */
export interface ActorSettings {
  /** Time limit for the answer to a call, unless the call sets its own. Default 5,000. */
  callTimeoutMs: number;
  /** Maximum number of calls that wait for one actor. Further calls fail with `MAILBOX_FULL`. Default 10,000. */
  mailboxSize: number;
  /**
   * Size of the arguments of all calls that wait on this node. The calls for one actor can use 3/8 of it. Further calls
   * fail with `MAILBOX_FULL`. Default: 1/8 of the heap limit.
   */
  maxWaitingCallBytes?: number | undefined;
  /** Maximum number of unanswered calls to one node. Further calls fail with `TOO_MANY_CALLS`. Default 100,000. */
  maxCallsInFlight: number;
  /**
   * Maximum size of the arguments of a call, of its result, of a stream's value and of a message, also within one node.
   * Values above 1 MiB travel in parts. Default 64 MiB.
   */
  maxMessageBytes: number;
  /** Maximum depth of nested arrays, maps and objects in a message. Default 256. */
  maxDepth: number;
  /**
   * Size of the stored values of all entities that run on this node, as JSON. Near it, idle entities are passivated; at it,
   * starts and alarms wait. Entities that call others can double it. Default: 1/16 of the heap limit.
   */
  maxLiveBytes?: number | undefined;
  /**
   * Whether calls within a node copy arguments, results and errors, and refuse unsupported values, as calls between nodes
   * do. Otherwise such calls pass them by reference. Turn it on in development; `@rollcall/testkit` does so in tests.
   * Default `false`.
   */
  copyLocalCalls?: boolean | undefined;
  /** Whether errors that cross nodes include their stack, which tells callers about this program. Default `false`. */
  exposeStacks: boolean;
  /**
   * Classes whose objects keep their class when they cross nodes, errors included. Other objects arrive as plain
   * objects. Use the same list on all nodes. Default: none.
   */
  types: readonly WireType[];
  /**
   * Functions that surround the calls of this node, the first outermost, such as `carry("tenant", storage)`. Default:
   * none.
   */
  interceptors?: readonly CallInterceptor[] | undefined;
  /** Maximum number of dead letters that wait for a subscriber. Beyond it, it misses the oldest. Default 1,000. */
  deadLettersBuffered: number;
}

/** Settings for singletons. Durations are milliseconds. */
export interface SingletonSettings {
  /**
   * Maximum number of calls of this node that wait for one singleton while it moves, besides as many as were under
   * way. Also limits the calls that wait for an actor of a pool. Further calls fail with `MAILBOX_FULL`.
   * Default 1,000.
   */
  bufferSize: number;
  /** Time after which a member that has not answered is asked again whether it hosts a singleton. Default 500. */
  claimRetryMs: number;
  /** Delay before a new instance replaces one that stopped by itself or failed to start. Default 1,000. */
  restartDelayMs: number;
  /** Maximum size of the state that an instance hands over to the next one. Default 64 MiB. */
  maxStateBytes?: number;
}

/** How nodes exchange the actors that are registered with the receptionist. */
export interface ReceptionistSettings {
  /** Maximum number of registrations in one message. Default 100. */
  batchSize: number;
  /** Pause between comparisons while nothing changes. A new registration is sent at once. Default 5,000. */
  intervalMs: number;
  /** Pause right after a change. It doubles up to `intervalMs`. Default 100. */
  minIntervalMs: number;
}
