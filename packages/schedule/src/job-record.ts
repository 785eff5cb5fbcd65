import { MAX_AHEAD_MS, OUTCOMES, type RunResult } from "./progress.js";

/** A run that has been claimed, and whose end has not been stored. */
export interface StoredRun {
  readonly at: number;
  /** The instance of the job that has claimed it. */
  readonly by: string;
  readonly since: number;
}

/** The state of a job in a store. docs/reference/stored-form.md describes it. Times are milliseconds since 1970. */
export interface JobRecord {
  readonly format: 1;
  /** No time up to this one can be claimed, unless it is in `again`. */
  readonly after: number;
  readonly last?: number | undefined;
  readonly of: number;
  readonly runs: readonly StoredRun[];
  readonly again: readonly number[];
  readonly result?: RunResult | undefined;
}

/** What one instance of a job knows and wants. */
export interface Standing extends Omit<JobRecord, "format" | "runs"> {
  readonly running: readonly number[];
  /** The time that it wants to run. If that is too late, it only finds out whether an earlier attempt has claimed it. */
  readonly wanted: { readonly at: number; readonly isTooLate: boolean } | undefined;
}

export interface Writer {
  readonly id: string;
  readonly now: number;
  /** Whether it has taken over a run of an instance that is gone. */
  readonly hasTakenOver: (run: StoredRun) => boolean;
}

/**
 * The record with the changes of one instance. Applying them twice changes nothing more, so a commit whose response is
 * lost can be followed by another one.
 */
export function merge(stored: JobRecord | undefined, standing: Standing, writer: Writer): JobRecord {
  const { hasTakenOver, id, now } = writer;
  const { of, running, wanted } = standing;
  const before = plausible(stored?.after, now) ?? Number.NEGATIVE_INFINITY;
  const known = stored?.runs ?? [];
  const isGoing = ({ at, by }: StoredRun) => by === id && (running.includes(at) || at === wanted?.at);
  const ended = known.filter((run) => (run.by === id || hasTakenOver(run)) && !isGoing(run));
  const runs = known.filter((run) => !ended.includes(run));
  const has = (time: number) => runs.some(({ at, by }) => at === time && by === id);
  // An instance can offer only a time that it holds, or that no instance has claimed.
  const offered = standing.again.filter((time) => time > before || ended.some(({ at }) => at === time));
  const again = new Set([...(stored?.again ?? []), ...offered]);
  let after = Math.max(before, standing.after);
  if (wanted !== undefined && !wanted.isTooLate && !has(wanted.at) && (again.delete(wanted.at) || wanted.at > before)) {
    runs.push({ at: wanted.at, by: id, since: now });
    after = Math.max(after, wanted.at);
  }
  for (const at of running) if (!has(at)) runs.push({ at, by: id, since: now });
  const last = latest(plausible(stored?.last, now), standing.last);
  const result = (stored?.result?.number ?? 0) > (standing.result?.number ?? 0) ? stored?.result : standing.result;
  return { format: 1, after, last, of, runs, again: [...again], result };
}

export function latest(...times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.max(...known);
}

/** Undefined for a time that a wrong clock has put into the future. */
function plausible(time: number | undefined, now: number): number | undefined {
  return time !== undefined && time <= now + MAX_AHEAD_MS ? time : undefined;
}

/** @throws Error if the state is damaged, or has a later format */
export function parseRecord(state: string): JobRecord {
  const unreadable = (why: string, cause?: unknown) =>
    new Error(`The stored state of the job ${why}. It stays as it is.`, { cause });
  let record: Partial<JobRecord> | null;
  try {
    record = JSON.parse(state) as Partial<JobRecord> | null;
  } catch (error) {
    throw unreadable("is not JSON", error);
  }
  const format: unknown = record?.format;
  if (typeof format === "number" && format > 1) throw unreadable(`has the format ${format} of a later release`);
  if (record === null || !isRecord(record)) throw unreadable("does not have the fields of format 1");
  return record;
}

function isRecord(record: Partial<JobRecord>): record is JobRecord {
  const { after, again, format, last = 0, of, result, runs } = record;
  const isRun = (run: Partial<StoredRun> | null) =>
    isTime(run?.at) && isTime(run?.since) && typeof run?.by === "string";
  const hasLists = Array.isArray(again) && again.every(isTime) && Array.isArray(runs) && runs.every(isRun);
  const hasResult = result === undefined || isResult(result);
  return format === 1 && isTime(after) && isTime(last) && Number.isInteger(of) && hasLists && hasResult;
}

function isResult(result: RunResult | null): boolean {
  if (result === null) return false;
  const { endedAt, error = "", failures, lostAgain = 0, number, outcome } = result;
  const hasCounts = [failures, lostAgain, number].every((count) => Number.isSafeInteger(count) && count >= 0);
  return hasCounts && isTime(endedAt) && OUTCOMES.includes(outcome) && typeof error === "string";
}

function isTime(value: unknown): boolean {
  return typeof value === "number" && !Number.isNaN(new Date(value).getTime());
}
