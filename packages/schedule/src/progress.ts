/** Number of unfinished runs that fit into what a node advertises. */
export const MAX_UNFINISHED = 20;
/** If the last run was later than now by more than this, the clock was wrong then, and not now. */
export const MAX_AHEAD_MS = 3_600_000;

/** Keeps what a node advertises within its 256 characters. */
const MAX_COUNT = 36 ** 6 - 1;

export const OUTCOMES = ["succeeded", "failed", "lost"] as const;

/** `failed`: the function threw. `lost`: its node crashed, or left before the function had ended. */
export type RunOutcome = (typeof OUTCOMES)[number];

/**
 * How the last run ended.
 *
 * Every node that has the job knows the result, so it stays when the job moves. A run that a leave interrupts and the
 * next node repeats is no failure.
 */
export interface RunResult {
  /** Number of results so far, which orders them. */
  readonly number: number;
  readonly outcome: RunOutcome;
  readonly endedAt: number;
  /** Number of runs that have failed or were lost since the last one that succeeded. */
  readonly failures: number;
  /** Number of crashes in a row after the first. Absent if there is none. */
  readonly lostAgain?: number;
  /** What the function threw. */
  readonly error?: string;
}

/**
 * How far a schedule has come, in milliseconds since 1970. It reaches the next node in four ways:
 *
 * - as the state of the singleton, in a planned move
 * - as {@link toText}, which the running node advertises to all that have the job, for the case that it crashes
 * - as {@link toNote}, which all other members keep too, and confirm before a run begins
 * - as the record in the store, if there is one
 *
 * `NodeSchedule.activate` chooses among the first three, and `StoredJob` merges the result with the record.
 */
export interface Progress {
  /** All times up to this one have been run or skipped. */
  readonly after: number;
  /** The time of the last run. */
  readonly last?: number;
  /** Times whose runs ended early because their node left. They run again. */
  readonly again?: readonly number[];
  /** Times whose runs have begun, or are about to, and have not ended. Only in what a running node tells the others. */
  readonly unfinished?: readonly number[];
  /** Number of runs that outlasted a leave. Only in a handover: the metrics of the next node count them. */
  readonly lost?: number;
  /** The id under which the instance has claimed runs in a store. Only in a handover. */
  readonly by?: string;
  /** The `fingerprint` of the times that `after` refers to. A stored record can lack it. */
  readonly of?: number;
  /** Absent before the first run has ended. */
  readonly result?: RunResult;
}

/** For other nodes. */
export function toText({ after, last, of, result, unfinished = [] }: Progress): string {
  const times = unfinished.slice(0, MAX_UNFINISHED).map((at) => at.toString(36));
  return `${after}:${last ?? ""}:${of ?? ""}:${times.join(".")}${result ? `:${resultToText(result)}` : ""}`;
}

/** Like {@link toText}, with the error. A note can have any characters, and what a node advertises cannot. */
export function toNote(progress: Progress): string {
  const error = progress.result?.error;
  return error === undefined ? toText(progress) : `${toText(progress)}:${error}`;
}

export function fromText(text: string): Progress {
  const fields = text.split(":");
  const [after = Number.NaN, last, of] = fields.map(Number);
  const unfinished = fields[3] ? fields[3].split(".").map((at) => Number.parseInt(at, 36)) : [];
  const result = fields[4] && resultFromText(fields[4], fields.slice(5).join(":"));
  return { after, unfinished, ...(last && { last }), ...(of && { of }), ...(result && { result }) };
}

function resultToText({ endedAt, failures, lostAgain, number, outcome }: RunResult): string {
  const numbers = [OUTCOMES.indexOf(outcome), number % MAX_COUNT, Math.min(failures, MAX_COUNT), Math.floor(endedAt)];
  if (lostAgain) numbers.push(Math.min(lostAgain, 35));
  return numbers.map((each) => each.toString(36)).join(".");
}

/** @returns undefined for an outcome that only a newer node knows */
function resultFromText(text: string, error: string): RunResult | undefined {
  const [index = -1, number = 0, failures = 0, endedAt = 0, lostAgain] = text
    .split(".")
    .map((each) => Number.parseInt(each, 36));
  const outcome = OUTCOMES[index];
  return outcome && { number, outcome, endedAt, failures, ...(lostAgain && { lostAgain }), ...(error && { error }) };
}
