/**
 * The moments of a leave, by the node's clock. docs/internals/sharding.md says why a leave has one deadline, and
 * docs/production/deploys.md prints the table.
 */

/** How long a node serves shards that it wants to give up and that cannot move, at most. In milliseconds. */
const LONGEST_STAY_MS = 30_000;

/** A part of a leave, which begins when the previous part has ended. */
export interface LeavePart {
  readonly start: number;
  /** When the node stops waiting for its actors. Infinite for `system.shutdown()`. */
  readonly deadline: number;
}

export interface Handover extends LeavePart {
  /** `settings.leave.stepTimeoutMs` */
  readonly stepMs: number;
  /** When the handover has last made progress, or its start. It counts only without a deadline. */
  readonly progressAt: number;
  /** When the node ends a handover that still makes progress. It counts only without a deadline. */
  readonly latest: number;
}

export interface HandoverMoments {
  /** From then on, no shard serves again, so that the calls and hooks in progress can end. */
  readonly shardsClose: number;
  /** The singletons and entities that still work then are given up. The rest of the time is for the last states. */
  readonly timeIsUp: number;
}

const after = ({ deadline, start }: LeavePart, share: number) => start + share * (deadline - start);

/** When tasks are aborted. Without a deadline, the platform may kill the process after 10 s. */
export function tasksEnd(part: LeavePart): number {
  return part.deadline === Infinity ? part.start + 2_000 : Math.max(after(part, 0.6), part.deadline - 10_000);
}

/**
 * When the node leaves although a member is silent. Without a deadline, it stays only until waiting calls can outlast the
 * rest of a downing, which is shorter with a backend.
 */
export function stayEnds(part: LeavePart, hasBackend: boolean): number {
  if (part.deadline === Infinity) return part.start + (hasBackend ? 8_000 : 20_000);
  return Math.min(after(part, 0.6), part.start + LONGEST_STAY_MS);
}

/** When the last node of a cluster stops its entities although calls are in progress. */
export function lastCallsEnd(part: LeavePart): number {
  return after(part, 0.4);
}

/** When the shards of a handover stop although no next owner has claimed them, at the latest. */
export function claimsEnd(part: LeavePart): number {
  return after(part, 0.15);
}

/** When the shards of a handover stop although a member has fallen silent meanwhile. */
export function delaysEnd(part: LeavePart): number {
  return Math.min(after(part, 0.3), part.start + LONGEST_STAY_MS);
}

/** The one time limit of all calls and hooks that a handover waits for. */
export function handoverMoments(handover: Handover): HandoverMoments {
  const { deadline, latest, progressAt, start, stepMs } = handover;
  const end = deadline === Infinity ? latest - stepMs : after(handover, 0.9);
  const last = { shardsClose: end - 2 * stepMs, timeIsUp: end };
  if (deadline < Infinity) return last;
  return {
    shardsClose: Math.min(last.shardsClose, Math.max(start + 3 * stepMs, progressAt + stepMs)),
    timeIsUp: Math.min(last.timeIsUp, Math.max(start + 5 * stepMs, progressAt + 2 * stepMs)),
  };
}

/** After the handover: when the other actors refuse their waiting calls, and are given up. Infinite without a deadline. */
export function drainMoments(part: LeavePart): { readonly callsRefused: number; readonly timeIsUp: number } {
  return { callsRefused: after(part, 0.75), timeIsUp: after(part, 0.9) };
}
