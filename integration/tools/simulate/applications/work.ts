import type { Clock } from "@rollcall/core";

/** What a call or a hook does: a query, a wait, and then another call. */
export interface Work {
  readonly queryMs?: number;
  /** Infinite for a call that hangs. */
  readonly ms?: number;
  readonly next?: Call | undefined;
}

export interface Call extends Work {
  readonly type: "room" | "account";
  readonly key: string;
}

/** The process in which an entity runs. */
export interface Host {
  readonly name: string;
  readonly clock: Clock;
  perform(work: Work): Promise<void>;
  /** What the `onPassivate` of a room does. */
  hookOf(key: string): Work;
}

/** A call, and the calls that it makes. */
export function chainOf(call: Call | undefined): Call[] {
  return call === undefined ? [] : [call, ...chainOf(call.next)];
}
