import type {
  ClusterExplanation,
  MemberAttributes,
  MemberProcess,
  MemberStatus,
  NodeSituation,
  Reachability,
} from "@rollcall/cluster";
import type { EntityInspection, Repair } from "@rollcall/cluster/internal";
import type { ManagementErrorCode } from "./management-error.js";

/** `GET /live`. 503 if the status is `downed`. */
export interface LiveReport {
  /** `downed`: the cluster has removed this node. Only a restart of the process helps. */
  readonly status: "live" | "downed";
}

/** `GET /ready`. 503 unless it is ready. */
export interface ReadyReport {
  readonly ready: boolean;
  /** `UP`, `CHECK_FAILED` if the node is up and a check of the application failed, or why the node is not up. */
  readonly code: NodeSituation | "CHECK_FAILED";
  readonly message: string;
  /** The checks in `options.ready`, by name. Empty if the node is not up, because they are not called then. */
  readonly checks: Readonly<Record<string, CheckReport>>;
}

export interface CheckReport {
  readonly ready: boolean;
  /** Why it failed. Only for clients that may read the other reports. */
  readonly message?: string;
}

/** `GET /members`: the cluster as this node sees it. */
export interface MembersReport {
  /** This node, as `system@host:port#id`. All nodes in reports have this form. */
  readonly self: string;
  /** Absent if this node sees no leader. */
  readonly leader?: string;
  /** Whether all reachable members are known to hold the same membership. Only the leader can be certain. */
  readonly converged: boolean;
  /** In the order of their addresses. */
  readonly members: readonly MemberReport[];
}

export interface MemberReport {
  readonly node: string;
  /** `host:port` */
  readonly address: string;
  readonly status: MemberStatus;
  readonly reachability: Reachability;
  /** Set in lists of members if it still counts as reachable, but has been suspected for 2 s or more. */
  readonly isSilent?: boolean;
  readonly isLeader: boolean;
  readonly isSelf: boolean;
  /** Set for the node that responds if it is a client, which lists itself but is no member. */
  readonly isClient?: boolean;
  /** Its roles, zone and version, if it has any. */
  readonly attributes?: MemberAttributes;
  /** Its host name and process id. Absent in simulations. */
  readonly process?: MemberProcess;
}

/** `GET /nodes`: what each member says of itself. */
export interface NodesReport {
  /** This node first, then the others in the order of their addresses. At most 100. */
  readonly nodes: readonly NodeReport[];
  /** Number of members beyond that. `GET /explain?node=` shows each of them. */
  readonly leftOut: number;
  /** With `?keys=true`: the response of `GET /keys`, from the same node. */
  readonly keys?: KeysReport;
}

/** A node's report on itself. If it has an `error`, the node did not answer, and all other fields but `load` are missing. */
export interface NodeReport {
  readonly node: string;
  /** When the report was made: milliseconds since 1970, by the clock of that node. */
  readonly at?: number;
  /** Age of the process. */
  readonly uptimeMs?: number;
  readonly versions?: {
    /** Of Node.js, without the `v`. */
    readonly node: string;
    /** Of this package. Absent in a bundle. */
    readonly rollcall?: string;
  };
  readonly memory?: { readonly rssBytes: number; readonly heapUsedBytes: number };
  /** How late timers were since the last report, as the 99th percentile. Absent in the first one. */
  readonly eventLoopDelayMs?: number;
  /** With an `error`: what the node has last sent by itself, if it was strained. */
  readonly load?: LoadFigures;
  /** The members that the cluster has lost in the last hour, also before this node joined. Newest first, at most 20. */
  readonly losses?: readonly LossReport[];
  /** `cluster.explain()` of that node. Long lists are cut, and contain the unusual entries first. */
  readonly explanation?: ClusterExplanation;
  /** The calls that its actors have handled. */
  readonly calls?: CallFigures;
  /** The calls that it has made, by what their callers got, and without times. */
  readonly madeCalls?: CallFigures;
  /** Absent if the node does not know its port. */
  readonly place?: ManagementPlace;
  readonly error?: ReportedError;
}

/** The event loop and the memory of a node. A simulated node has only `blocks`. */
export interface LoadFigures {
  /** The timers of the last 20 s that were late by 250 ms or more, and their delays. */
  readonly blocks: { readonly count: number; readonly totalMs: number; readonly maxMs: number };
  /** The busy share of the last 10 s, from 0 to 1, and the mean length of a turn. Absent in the first 10 s. */
  readonly eventLoop?: { readonly utilization: number; readonly turnMs: number };
  /** The old generation after the last full garbage collection. `usedBytes` is 0 before the first collection. */
  readonly heap?: { readonly usedBytes: number; readonly limitBytes: number };
  /** The memory limit of the container, if it has one. */
  readonly containerBytes?: number;
}

/** A member that has gone without leaving. */
export type LossReport = NonNullable<ClusterExplanation["losses"]>[number] & {
  /** When a witness first missed it, in milliseconds since 1970. Unlike `agoMs`, it does not drift when it is passed on. */
  readonly at?: number;
  /** Present if it was strained shortly before. */
  readonly load?: LoadFigures;
};

/** Where other machines reach the management of a node, at the node's host. */
export interface ManagementPlace {
  readonly port: number;
  /** Without a slash at the end. Absent if a framework decides it. */
  readonly path?: string;
}

/** One member in `GET /targets`, in Prometheus' format `http_sd`. */
export interface TargetGroup {
  readonly targets: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
}

/** Calls of a node during the last minutes. */
export interface CallFigures {
  /** The time that the figures cover. */
  readonly sinceMs: number;
  /** The methods that failed most, and then those that were called most. */
  readonly methods: readonly MethodFigures[];
  /** Oldest first. */
  readonly minutes: readonly MinuteFigures[];
}

export interface MethodFigures {
  readonly actorClass: string;
  readonly method: string;
  readonly calls: number;
  /** Failed calls, without `expectedErrors`. */
  readonly errors: number;
  /** Errors of the domain: with `expected: true`, or an HTTP status from 400 to 499. Absent if there are none. */
  readonly expectedErrors?: number;
  readonly meanMs: number;
  readonly maxMs: number;
  /** Of calls that were made: the latest failure with each code. */
  readonly failures?: readonly CallFailure[];
}

export interface CallFailure {
  /** That of the `ActorError`, or `REMOTE_ERROR` for what a method threw. */
  readonly code: string;
  readonly message: string;
  readonly agoMs: number;
  /** Whether a call of the method has worked since. */
  readonly hasRecovered: boolean;
  /** Set if an entity was called. */
  readonly type?: string;
  readonly key?: string;
}

/** `GET /keys` */
export interface KeysReport {
  readonly types: readonly TypeKeys[];
  /** The members that gave no figures. */
  readonly missing: readonly string[];
}

/** Up to 10 keys in each list, the highest first. All but `largest` cover this minute and the one before. */
export interface TypeKeys {
  readonly type: string;
  /** Calls that were made. An estimate above 200 calls a second of one method on one node. */
  readonly busiest: readonly KeyFigure[];
  /** The longest call that the entity has handled, in milliseconds. */
  readonly slowest: readonly KeyFigure[];
  /** Bytes of stored values, among the entities that their owners have loaded. */
  readonly largest: readonly KeyFigure[];
  /** Calls that have failed for their callers. */
  readonly failing: readonly KeyFigure[];
}

export interface KeyFigure {
  readonly key: string;
  readonly value: number;
  /** In `slowest`. */
  readonly method?: string | undefined;
}

/** `GET /entity` */
export type EntityReport = EntityInspection;

/** `POST /entity/call` */
export interface CallReport {
  readonly type: string;
  readonly key: string;
  readonly method: string;
  /** Absent if the method returns nothing. */
  readonly result?: unknown;
  /** Why the result cannot be shown. The call has succeeded. */
  readonly problem?: string;
}

/** `POST /entity/…` */
export interface RepairReport {
  readonly type: string;
  readonly key: string;
  readonly repair: Repair;
  readonly alarm?: string;
  /** False if there was nothing to do: the entity did not run, did not exist, or had no such alarm. */
  readonly applied: boolean;
}

/** `POST /entity/drop-send` and `/entity/deliver-send`. */
export interface SendRepairReport {
  readonly type: string;
  readonly key: string;
  readonly repair: "dropSend" | "deliverSend";
  /** The id of the send. */
  readonly send: string;
  /** False if the entity had no such send. */
  readonly applied: boolean;
}

export interface MinuteFigures {
  /** The beginning of the minute: milliseconds since 1970. */
  readonly at: number;
  readonly calls: number;
  readonly errors: number;
}

/** The data of an event of `GET /events`. The event's name is its `kind`. `at` is in milliseconds since 1970. */
export type EventReport = { readonly at: number } & (
  | ({ readonly kind: "snapshot" } & MembersReport)
  | {
      readonly kind: "membership";
      readonly member: MemberReport;
      /** Absent if the member is new to this node. */
      readonly from?: MemberStatus;
      readonly to: MemberStatus;
      /** Why the member is `down`, as in `explain().changes`. `left` is a graceful leave. */
      readonly cause?: NonNullable<ClusterExplanation["changes"][number]["cause"]>;
    }
  | { readonly kind: "reachability"; readonly member: MemberReport }
  | { readonly kind: "leadership"; readonly from?: string; readonly to?: string }
  /** The client was too slow and missed events. A snapshot follows. */
  | { readonly kind: "lagged"; readonly missed: number }
  /** The system has ended. This is the last event. */
  | { readonly kind: "terminated"; readonly reason: "left" | "downed" }
);

/** `POST /leave`, with status 202: the node has begun to leave. */
export interface LeaveReport {
  readonly node: string;
}

/** `POST /down` */
export interface DownReport {
  readonly node: string;
  /** False if it was down already. */
  readonly downed: boolean;
}

/** `GET /` for clients that do not ask for HTML. */
export interface RoutesReport {
  readonly routes: readonly RouteReport[];
}

export interface RouteReport {
  readonly method: "GET" | "POST";
  readonly path: string;
  readonly answers: string;
}

/** The body of every answer that reports an error. */
export interface ErrorReport {
  readonly error: ReportedError;
}

export interface ReportedError {
  readonly code: ManagementErrorCode;
  /** What happened, and what to do. */
  readonly message: string;
}
