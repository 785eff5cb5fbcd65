import type { ClusterExplanation, MemberStatus, Reachability, Termination } from "@rollcall/cluster";
import { type Clock, systemClock } from "@rollcall/core";
import type { DiscoveryPlan } from "../discovery/discovery-plan.js";

/** What the demo sends to a node process, over the IPC channel of `fork`. */
export type Order = StartOrder | { readonly kind: "explain" } | { readonly kind: "leave" };

export interface StartOrder {
  readonly kind: "start";
  readonly system: string;
  readonly discovery: DiscoveryPlan;
  /** The port to listen on. Any free port if it is omitted or in use. */
  readonly port?: number;
}

export interface MemberReport {
  /** `host:port` */
  readonly address: string;
  readonly status: MemberStatus;
  readonly reachability: Reachability;
}

export type ReportBody =
  | { readonly kind: "listening"; readonly address: string; readonly incarnation: string }
  /** The discovery delivered a listing, which may include the node itself. */
  | { readonly kind: "listed"; readonly addresses: readonly string[] }
  | { readonly kind: "snapshot"; readonly members: readonly MemberReport[]; readonly leader: string | undefined }
  | { readonly kind: "member"; readonly member: MemberReport }
  | { readonly kind: "leader"; readonly address: string | undefined }
  /** The actor of another node answered a call. */
  | { readonly kind: "called"; readonly address: string; readonly answer: string }
  /** The watched actor of another node terminated. */
  | { readonly kind: "watch-fired"; readonly address: string; readonly reason: string }
  /** This node now hosts the singleton, which continues at this count. */
  | { readonly kind: "hosts"; readonly count: number }
  /** This node no longer hosts the singleton. */
  | { readonly kind: "rests" }
  | { readonly kind: "explanation"; readonly explanation: ClusterExplanation }
  /** The cluster system ended. The process exits next. */
  | { readonly kind: "ended"; readonly reason: Termination["reason"] }
  /** The cluster system could not start. */
  | { readonly kind: "failed"; readonly message: string };

/** What a node process sends to the demo, with the time of `machineClock`. */
export type Report = ReportBody & { readonly at: number };

/**
 * A monotonic clock that shows the same time in every process of this machine, so that events of several processes can
 * be put in order. `performance.now()` starts at 0 in each process.
 */
export const machineClock: Clock = Object.freeze({
  now: () => Number(process.hrtime.bigint() / 1_000n) / 1_000,
  schedule: (delayMs: number, callback: () => void) => systemClock.schedule(delayMs, callback),
});
