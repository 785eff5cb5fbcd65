import type { TroubledKey } from "../../sharding/index.js";

/**
 * What the extensions of Rollcall put into `explain().actors.extensions`. They are declared here, because the management
 * and the command line show them without depending on those packages.
 */
export interface ExtensionExplanations {
  /** By type. */
  readonly entities: Readonly<Record<string, EntityTypeExplanation>>;
  /** Jobs with trouble come first. */
  readonly schedule: readonly ScheduleExplanation[];
  readonly topics: TopicsExplanation;
  /** The pools that this node calls. */
  readonly pools?: readonly PoolExplanation[];
  /** Set until the readiness checks of the program have passed for the first time. */
  readonly probation?: { readonly failedChecks: readonly string[] } | undefined;
  /** Set while readiness checks fail that have passed before. */
  readonly unready?: { readonly failedChecks: readonly string[] } | undefined;
}

export interface PoolExplanation {
  readonly key: string;
  /** Number of registered actors. */
  readonly actors: number;
  /** Number of calls of this node that wait for a response. */
  readonly callsInFlight: number;
  /** Number of calls of this node that wait because no actor is available. */
  readonly waitingCalls: number;
  /** The actors that get no calls, or fewer, and why. */
  readonly leftOut: readonly { readonly actor: string; readonly why: string }[];
}

export interface EntityTypeExplanation {
  readonly hostedBy: readonly string[];
  /** The hosts that own nothing for now, because they wait to replace a host of another version. */
  readonly spares?: readonly string[];
  /** Set if this node is a spare: the time until it takes a share of its own. */
  readonly spareForMs?: number;
  /** Number of calls of this node that wait for an owner. */
  readonly waitingCalls: number;
  readonly problem: string | undefined;
  /** For workers, the number that should run in the cluster. */
  readonly wantedWorkers?: number;
  /** Undefined if the node only calls them. */
  readonly host: EntityHostExplanation | undefined;
}

export interface EntityHostExplanation {
  readonly live: number;
  readonly passivated: number;
  readonly shards: Readonly<Record<"owned" | "changing" | "idle", number>>;
  readonly waitingCalls: number;
  /** The members that have not granted a shard. */
  readonly waitingFor: readonly string[];
  readonly problems: readonly string[];
  /** Moves that wait for a task, or for a worker that will finish. They are not problems. */
  readonly waitingMoves?: readonly string[];
  /** Keys that have had trouble lately, a few for each kind. */
  readonly troubled?: readonly TroubledKey[];
  /** Set if the entities are workers. */
  readonly workers?: WorkersExplanation;
}

export interface WorkersExplanation {
  /** Number of workers that should run on this node. */
  readonly wanted: number;
  readonly running: number;
  /** Number of those on this node that do not run because they have failed, and the failures of all so far. */
  readonly failing: number;
  readonly failures: number;
  /** Since when, without a break, fewer run on this node than should. 0 if all run. */
  readonly shortForMs: number;
  /** A few of those that do not run, the failing ones first. */
  readonly missing: readonly MissingWorker[];
  /** Why this node does not know all keys that it should run. */
  readonly problem?: string;
}

export interface MissingWorker {
  readonly key: string;
  /**
   * - `backoff`: it has failed. `rate`: it waits for `startsPerSecond`
   * - `starting`: its state loads, or a hook runs. `owner`: its key moves, or its node may be cut off
   */
  readonly waitsFor: "backoff" | "rate" | "starting" | "owner";
  readonly forMs: number;
  /** Number of failures in a row, and the message of the last one. */
  readonly failures: number;
  readonly error?: string;
}

type JobOutcome = "succeeded" | "failed" | "lost";

/** An entry of `explain().actors.extensions.schedule`. */
export interface ScheduleExplanation {
  readonly name: string;
  readonly expression: string;
  readonly timezone: string;
  /** The time of the last run, as an ISO date. Undefined before the first one. */
  readonly lastRun: string | undefined;
  readonly nextRun: string | undefined;
  /** How the last run ended, on any node. Absent before that. */
  readonly lastResult?: {
    readonly outcome: JobOutcome;
    /** As an ISO date. For a lost run, when the next node took over. */
    readonly endedAt: string;
    /** Number of runs that have failed or were lost since the last one that succeeded. */
    readonly failures: number;
    /** The message of the error. A node that has joined since may not know it. */
    readonly error?: string;
  };
  /** Number of runs that have ended on this node. A lost run counts on the node that noticed it. */
  readonly totals?: Readonly<Record<JobOutcome, number>>;
  /** Set on the node that runs the job. */
  readonly here?: {
    /** Number of runs that are in progress. */
    readonly running: number;
    /** Number of times that passed while an earlier run was in progress. */
    readonly skipped: number;
    /** The first time that no node ran within `lateMs`, as an ISO date. Absent once a later run has begun. */
    readonly missedSince?: string;
    /** Age of the oldest run in progress. */
    readonly runningMs?: number;
    /** Whether that is more than `overdueMs`. */
    readonly isOverdue?: boolean;
    /** Why the job cannot use its `store`. It does not run until that is over. */
    readonly storeProblem?: string;
  };
}

export interface TopicsExplanation {
  /** By name. `more` is the number of those left out. */
  readonly topics: Readonly<Record<string, TopicExplanation>>;
  readonly more: number;
  /** Number of subscribers on this node, and of the messages in their queues. */
  readonly subscribers: number;
  readonly waiting: number;
  /** The nodes that do not know all subscriptions of this one yet. */
  readonly unconfirmed: readonly string[];
  /** Number of messages that subscribers did not get, by reason. */
  readonly dropped: Readonly<Record<string, number>>;
  readonly recentDrops: readonly {
    readonly topic: string;
    readonly reason: string;
    readonly messages: number;
    readonly agoMs: number;
  }[];
}

export interface TopicExplanation {
  readonly subscribedBy: readonly string[];
  readonly subscribersHere: number;
  readonly received: number;
  readonly missed: number;
  readonly waiting: number;
}
