import { afterInterruption } from "@rollcall/cluster/internal";
import type { Clock, Timer } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { detached, wallTime } from "@rollcall/core/internal";
import type { CronTimes } from "./cron-times.js";
import { type JobRecord, latest, type Standing } from "./job-record.js";
import { MAX_AHEAD_MS, MAX_UNFINISHED, type Progress, type RunOutcome } from "./progress.js";
import type { RunHistory } from "./run-history.js";
import type { ResolvedOptions } from "./schedule-options.js";

/** The argument that the function of a job gets for each run. */
export interface ScheduledRun {
  /**
   * The time of this occurrence, according to the cron expression. The run can begin later. A repeated run gets the
   * same time.
   */
  readonly scheduledAt: Date;
  /**
   * Aborts when the job has to stop on this node. If the node leaves or the job moves as planned, and the function throws
   * after the abort, another node repeats the run. After a fault, such as a suspension, `guarantee` decides that.
   */
  readonly signal: AbortSignal;
  /**
   * The fencing token of the node that runs the job. Your database can use the token to reject writes from a node that
   * ran the job earlier. Write the token to the database before you read from it.
   *
   * @throws ActorError `NO_FENCE` if `settings.lease` is not set, or the registry has not responded yet
   */
  readonly fence: number;
}

export interface Definition {
  readonly name: string;
  readonly expression: string;
  readonly times: CronTimes;
  readonly options: ResolvedOptions;
  readonly job: (run: ScheduledRun) => unknown;
}

/** The store of a job, as its runner sees it. */
export interface RunReservations {
  /** Whether a change is on its way to a store that works. */
  readonly isSaving: boolean;
  /** Resolves with whether the runner may run the time that it wants. Waits while the store is away. */
  claim(): Promise<boolean>;
  /** Whether the store may have granted a time. */
  mayHold(at: number): boolean;
}

export interface JobRunnerContext extends Omit<Definition, "expression"> {
  readonly clock: Clock;
  readonly fence: () => number;
  readonly history: RunHistory;
  readonly logger: Record<"info" | "warn" | "error", (details: object, message: string) => void>;
  /** Tells the other nodes. */
  readonly publish: (progress: Progress) => void;
  /**
   * Tells them before a run begins. Resolves with true when all have heard it, and this node still has the job.
   * With `claims`, the store decides, and the other nodes are not asked.
   *
   * @param fence whether no run is in progress, so that the fence may change; and whether the last run has failed
   */
  readonly announce: (progress: Progress, fence: { isUnused: boolean; hasFailed: boolean }) => Promise<boolean>;
  readonly claims?: RunReservations | undefined;
  /** Called again and again while {@link JobRunner.stop} waits. */
  readonly onWait: () => void;
  /** Called for a run that has not ended in time. */
  readonly onCut?: () => void;
  /** Why this node has to give the job up now, as part of a sentence. Undefined for a leave or a planned move. */
  readonly fault?: () => string | undefined;
  /** A run has thrown. */
  readonly onFailed?: () => void;
}

/** The wall clock can be set, so it is read again at least this often, in milliseconds. */
const LOOK_AGAIN_MS = 30_000;
/** Maximum number of runs at a time with `overlap`. */
const MAX_RUNS = 100;
const WAIT_STEP_MS = 100;
/** How long a node that leaves waits for its last commit, in milliseconds. */
const LAST_SAVE_MS = 2_000;
/** An announcement that takes longer waits for an unreachable member, in milliseconds. */
const SLOW_ANNOUNCEMENT_MS = 5_000;
/** The range of the default of `overdueMs`. */
const OVERDUE_MS = { least: 10_000, most: 3_600_000 };

interface Run {
  readonly at: number;
  readonly startedAt: number;
  /** By the monotonic clock. */
  readonly since: number;
  readonly controller: AbortController;
}

/** Runs a job at its times, on the one node that has the schedule now. */
export class JobRunner {
  /** Times that passed while a run was in progress. */
  skipped = 0;
  readonly #context: JobRunnerContext;
  readonly #running = new Set<Run>();
  #again: number[] = [];
  #after = 0;
  #last: number | undefined;
  #timer: Timer | undefined;
  #isStopped = false;
  /** The fault that has stopped the runner. */
  #fault: string | undefined;
  #isAnnouncing = false;
  /** The time that is being announced. */
  #announced = 0;
  /** The time that is being claimed in the store. */
  #wanted: { readonly at: number; readonly isRepeated: boolean } | undefined;
  #missedSince: number | undefined;
  #hasFailed = false;
  /** Whether late times have been waiting for a run since the job was last on time. */
  #isBehind = false;

  constructor(context: JobRunnerContext) {
    this.#context = context;
  }

  get running(): number {
    return this.#running.size;
  }

  /** When the oldest run in progress began, by the monotonic clock. */
  get runningSince(): number | undefined {
    const [run] = this.#running;
    return run?.since;
  }

  /** The first time that was missed since the last run began. Also one that waits too long for an unreachable member. */
  get missedSince(): number | undefined {
    const isBlocked = this.#isAnnouncing && this.#isTooLate(this.#announced) && this.#again[0] !== this.#announced;
    return this.#missedSince ?? (isBlocked ? this.#announced : undefined);
  }

  /** The oldest run in progress. */
  get oldest(): { readonly runningMs: number; readonly isOverdue: boolean } | undefined {
    const { clock, options, times } = this.#context;
    const [run] = this.#running;
    if (run === undefined) return undefined;
    // A late or additional run can begin just before the next time, so it gets the whole interval that follows.
    const next = options.overlap ? undefined : times.after(run.at);
    const interval = next === undefined ? Infinity : Math.max(next - run.at, (times.after(next) ?? Infinity) - next);
    const { overdueMs = Math.min(Math.max(interval, OVERDUE_MS.least), OVERDUE_MS.most) } = options;
    const runningMs = Math.round(clock.now() - run.since);
    return { runningMs, isOverdue: runningMs > overdueMs };
  }

  /** What the store has to know. */
  get standing(): Standing {
    const { history, times } = this.#context;
    const wanted = this.#wanted && {
      at: this.#wanted.at,
      isTooLate: !this.#wanted.isRepeated && this.#isTooLate(this.#wanted.at),
    };
    const running = [...this.#running].map(({ at }) => at);
    const again = [...this.#again];
    return {
      after: this.#after,
      last: this.#last,
      of: times.fingerprint,
      running,
      again,
      result: history.last,
      wanted,
    };
  }

  /** Continues from what the store has after it has got `sent`. */
  adopt({ after, again, last }: JobRecord, sent: Standing): void {
    const isNews = after !== sent.after || last !== sent.last || String(again) !== String(sent.again);
    if (!isNews) return;
    this.#again = [...new Set([...again, ...this.#again.filter((at) => !sent.again.includes(at))])];
    this.#after = Math.max(this.#after, after);
    this.#last = latest(this.#last, last);
    this.#publish();
    this.#tick();
  }

  /** Reports a run of another node whose end is unknown. */
  lose(at: number): void {
    const { logger, name, options } = this.#context;
    const runsAgain = options.guarantee === "at-least-once";
    if (runsAgain) this.#again.push(at);
    const details = { schedule: name, scheduledAt: new Date(at), runsAgain };
    logger.warn(details, "the node of a scheduled job is gone, and did not report the end of a run");
    this.#context.history.crashed(wallTime(this.#context.clock));
  }

  start({ after, last, again = [], lost = 0, of, unfinished = [] }: Progress): void {
    this.#context.history.totals.lost += lost;
    const { clock, times } = this.#context;
    // Earlier times of a changed expression were never due.
    const isChanged = of !== undefined && of !== times.fingerprint;
    this.#after = isChanged ? Math.max(after, wallTime(clock)) : after;
    this.#last = last;
    this.#again.push(...again);
    for (const at of unfinished) this.lose(at);
    this.#publish();
    this.#tick();
  }

  /** Starts an additional run. @returns false if that would overlap another one */
  runNow(): boolean {
    if (this.#isStopped || this.#isBusy || (this.#isAnnouncing && !this.#context.options.overlap)) return false;
    const now = wallTime(this.#context.clock);
    this.#run(Math.floor(now), now);
    return true;
  }

  /** Begins no more runs, and aborts those in progress. */
  end(): void {
    if (!this.#isStopped) this.#fault = this.#context.fault?.();
    const reason = this.#fault ? `The job stops, because ${this.#fault}.` : "The node leaves, or the job moves.";
    this.#isStopped = true;
    this.#timer?.cancel();
    for (const { controller } of this.#running) controller.abort(new Error(reason));
  }

  /** Ends, and waits for the runs in progress. @returns where the next node continues */
  async stop(): Promise<Progress> {
    const { claims, logger, name, options } = this.#context;
    this.end();
    const unbegun = this.#wanted?.at;
    this.#wanted = undefined;
    if (unbegun !== undefined && claims?.mayHold(unbegun)) this.#again.push(unbegun);
    if (this.#running.size > 0) await this.#waitWhile(() => this.#running.size > 0, options.stopWithinMs);
    for (const { at } of this.#running) {
      const details = { schedule: name, scheduledAt: new Date(at) };
      this.#record("lost");
      this.#context.onCut?.();
      if (options.guarantee === "at-least-once") {
        this.#again.push(at);
        logger.error(details, "a scheduled job did not end after its signal aborted. The next node runs it again");
      } else logger.error(details, "a scheduled job did not end after its signal aborted. It does not run again");
    }
    // This process may end before the next scrape.
    const lost = this.#running.size;
    this.#context.history.totals.lost -= lost;
    this.#running.clear();
    this.#publish();
    if (claims !== undefined) await this.#waitWhile(() => claims.isSaving, LAST_SAVE_MS);
    return { ...this.#progress, unfinished: [], ...(lost > 0 && { lost }) };
  }

  async #waitWhile(holds: () => boolean, atMostMs: number): Promise<void> {
    const { clock, onWait } = this.#context;
    const giveUpAt = clock.now() + atMostMs;
    while (holds() && clock.now() < giveUpAt) {
      onWait();
      await sleep(clock, Math.min(WAIT_STEP_MS, giveUpAt - clock.now()));
    }
  }

  #isTooLate(at: number): boolean {
    const { clock, options } = this.#context;
    return wallTime(clock) - at > options.lateMs + SLOW_ANNOUNCEMENT_MS;
  }

  get #isBusy(): boolean {
    const { guarantee, overlap } = this.#context.options;
    return this.#running.size >= (!overlap ? 1 : guarantee === "at-least-once" ? MAX_UNFINISHED : MAX_RUNS);
  }

  /** A run that is lost again and again may be what ends its process, so the next run begins ever later. */
  get #resumesAt(): number {
    const { endedAt = 0, lostAgain = 0 } = this.#context.history.last ?? {};
    const isPlausible = endedAt <= wallTime(this.#context.clock) + MAX_AHEAD_MS;
    return lostAgain > 0 && isPlausible ? endedAt + afterInterruption(lostAgain - 1, () => 0) : 0;
  }

  get #progress(): Progress {
    const again = this.#again.length > 0 && { again: [...this.#again] };
    const of = this.#context.times.fingerprint;
    const isRepeated = this.#context.options.guarantee === "at-least-once";
    const unfinished = [...new Set([...[...this.#running].map(({ at }) => at), ...(isRepeated ? this.#again : [])])];
    const { last: result } = this.#context.history;
    const last = this.#last !== undefined && { last: this.#last };
    return { after: this.#after, of, unfinished, ...last, ...again, ...(result && { result }) };
  }

  /** Handles one time, so that many late ones do not block the process. */
  readonly #tick = (): void => {
    const { clock, options, times } = this.#context;
    if (this.#isStopped || this.#isAnnouncing) return;
    this.#timer?.cancel();
    const now = wallTime(clock);
    if (this.#after > now + MAX_AHEAD_MS) {
      const details = { schedule: this.#context.name, lastRun: new Date(this.#after) };
      this.#context.logger.warn(details, "the last run of a scheduled job is in the future, and is ignored");
      this.#after = now;
      this.#publish();
    }
    const next = this.#again[0] ?? times.after(this.#after);
    if (next === undefined) return;
    const dueAt = Math.max(next, this.#resumesAt);
    if (dueAt > now) {
      this.#isBehind = false;
      this.#timer = clock.schedule(Math.min(dueAt - now, LOOK_AGAIN_MS), this.#tick);
      return;
    }
    const [current] = this.#running;
    if (current !== undefined && this.#isBusy) {
      // A time before the run began is late because no node ran the job. Its turn comes after the run.
      if (next < current.startedAt) {
        this.#isBehind = true;
        return;
      }
      this.#skip(next, current);
    } else if (this.#again.length > 0 || now - next <= options.lateMs) {
      void detached(() => this.#announce(next));
      return;
    } else this.#miss(next, now);
    this.#timer = clock.schedule(0, this.#tick);
  };

  /** Runs the job when the other nodes know that, so that none of them runs the same time, whatever happens here. */
  async #announce(at: number): Promise<void> {
    const { announce, claims, clock, logger, name } = this.#context;
    const { after, unfinished = [], ...rest } = this.#progress;
    const progress = { ...rest, after: Math.max(after, at), last: at, unfinished: [...new Set([...unfinished, at])] };
    this.#isAnnouncing = true;
    this.#announced = at;
    this.#timer = clock.schedule(SLOW_ANNOUNCEMENT_MS, () => {
      const why = "a scheduled job waits until all members respond, or are down";
      logger.warn({ schedule: name, scheduledAt: new Date(at) }, why);
    });
    const fence = { isUnused: this.#running.size === 0, hasFailed: this.#hasFailed };
    const isOwner = await announce(progress, fence);
    this.#timer.cancel();
    if (claims !== undefined && isOwner && !this.#isStopped) return this.#claim(claims, at);
    this.#isAnnouncing = false;
    if (this.#isStopped) return;
    const now = wallTime(clock);
    const isRepeated = this.#again[0] === at;
    if (isOwner && isRepeated) this.#again.shift();
    if (isOwner && (isRepeated || !this.#isTooLate(at))) this.#run(at, now);
    if (!this.#isStopped) this.#timer = clock.schedule(isOwner ? 0 : WAIT_STEP_MS, this.#tick);
  }

  /** Runs the job if no other node has claimed the time in the store. */
  async #claim(claims: RunReservations, at: number): Promise<void> {
    const { clock } = this.#context;
    const isRepeated = this.#again.includes(at);
    this.#wanted = { at, isRepeated };
    const isGranted = await claims.claim();
    this.#isAnnouncing = false;
    if (this.#isStopped) return;
    this.#wanted = undefined;
    if (isGranted && (isRepeated || !this.#isTooLate(at))) this.#run(at, wallTime(clock));
    else if (isGranted) this.#miss(at, wallTime(clock));
    if (!this.#isStopped) this.#timer = clock.schedule(0, this.#tick);
  }

  #skip(at: number, { at: inProgress }: Run): void {
    const { logger, name } = this.#context;
    this.skipped++;
    this.#after = at;
    const details = { schedule: name, scheduledAt: new Date(at), inProgress: new Date(inProgress) };
    logger.warn(details, "a scheduled job is skipped, because an earlier run is still in progress");
  }

  #miss(first: number, now: number): void {
    const { logger, name, options, times } = this.#context;
    // A job that is slower than its times would otherwise stay late for good.
    const until = this.#isBehind ? now : now - options.lateMs - 1;
    const isLateRunDue = (times.after(until) ?? Number.POSITIVE_INFINITY) <= now;
    const once = options.missed === "run-once" && !isLateRunDue ? times.before(until) : undefined;
    logger.warn({ schedule: name, since: new Date(first), runs: once !== undefined }, "a scheduled job was missed");
    this.#missedSince ??= first;
    this.#after = Math.max(this.#after, first, until);
    if (once !== undefined) this.#again.push(once);
    this.#publish();
  }

  #run(at: number, now: number): void {
    const { clock, fence, job, logger, name, times } = this.#context;
    const run = { at, startedAt: now, since: clock.now(), controller: new AbortController() };
    const { signal } = run.controller;
    // An additional run must not pass earlier times that still have to run.
    if ((times.after(this.#after) ?? Infinity) >= at) this.#after = Math.max(this.#after, at);
    this.#last = at;
    this.#running.add(run);
    this.#missedSince = undefined;
    this.#hasFailed = false;
    this.#publish();
    // A run that `stop` has given up counts as lost, however it ends.
    const record = (outcome: RunOutcome, err?: unknown) => this.#running.has(run) && this.#record(outcome, err);
    const failed = (err: unknown) => {
      this.#hasFailed = true;
      const details = { schedule: name, scheduledAt: new Date(at), err };
      if (!signal.aborted) {
        record("failed", err);
        logger.error(details, "a scheduled job failed");
        this.#context.onFailed?.();
      } else if (this.#fault !== undefined && this.#context.options.guarantee !== "at-least-once") {
        record("failed", signal.reason);
        logger.error(details, `a scheduled job was interrupted, because ${this.#fault}. It does not run again`);
      } else {
        this.#again.push(at);
        logger.info(details, "a scheduled job was interrupted. The next node runs it again");
      }
    };
    const given: ScheduledRun = {
      scheduledAt: new Date(at),
      signal,
      get fence() {
        return fence();
      },
    };
    const ended = () => {
      if (this.#running.delete(run)) this.#publish();
      this.#tick();
    };
    // The run outlives a request that calls `runNow`, and its end may start the next one.
    const succeeded = () => record("succeeded");
    void detached(() => new Promise((resolve) => resolve(job(given))).then(succeeded, failed).then(ended));
  }

  #record(outcome: RunOutcome, thrown?: unknown): void {
    this.#context.history.record(outcome, wallTime(this.#context.clock), thrown);
  }

  #publish(): void {
    this.#context.publish(this.#progress);
  }
}
