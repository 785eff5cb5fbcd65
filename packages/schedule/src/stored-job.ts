import type { JobLock } from "@rollcall/cluster/internal";
import type { Random } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { backoffMs, detached, wallTime } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";
import {
  type JobRecord,
  latest,
  merge,
  parseRecord,
  type Standing,
  type StoredRun,
  type Writer,
} from "./job-record.js";
import type { JobRunner, JobRunnerContext, RunReservations } from "./job-runner.js";
import type { Progress } from "./progress.js";
import { describeError } from "./run-history.js";

/** The range of the backoff after a fenced commit, in milliseconds. */
const RETRY_MS = { least: 100, most: 5_000 };
/** The longest backoff after a failed request, so that the job returns soon after its store. In milliseconds. */
const FAILED_RETRY_MS = 1_500;
/** The pause after this node did not get the lock of the job, in milliseconds. */
const HOLD_AGAIN_MS = 1_000;
/** This many fenced commits in a row are reported. */
const MAX_CONFLICTS = 10;
/** A run of another instance counts as lost after this time, or after `overdueMs` if that is longer. */
const FOREIGN_RUN_MS = 3_600_000;

export interface StoredJobContext extends Pick<JobRunnerContext, "clock" | "history" | "logger" | "name" | "options"> {
  readonly lock: JobLock;
  readonly system: string;
  /** Unique among all instances of the job, in all clusters. */
  readonly id: string;
  readonly random: Random;
}

/**
 * Keeps the record of a job and its runner in step. Each step claims the record, merges and commits, so that it
 * takes effect only if no other instance has read the record meanwhile. Only the node that holds the job's lock in the
 * store takes over runs, or begins one.
 *
 * If the response to a claim is lost, the node reads the record again, and runs the occurrence if the claim is its own.
 * A node that takes the job reports a stored run without an end as lost, and `guarantee` decides whether it runs again.
 */
export class StoredJob implements RunReservations {
  /** Why the last step has failed. */
  problem: string | undefined;
  readonly #context: StoredJobContext;
  readonly #recordId: RecordId;
  readonly #closed = new AbortController();
  /** Resolves when the store has responded or failed the next time. */
  #nextOutcome = Promise.withResolvers<void>();
  /** The runs of instances that are gone, until a commit has removed them. */
  readonly #takenOver = new Set<string>();
  #runner: JobRunner | undefined;
  #begin: ((stored: JobRecord | undefined) => void) | undefined;
  /** As of the last step that succeeded. */
  #record: JobRecord | undefined;
  #onClaim: ((isGranted: boolean) => void) | undefined;
  /** The last time that a commit has tried to claim. */
  #asked: number | undefined;
  #isWorking = false;
  /** Whether a time is granted and has not begun. If the record dropped it now, no node would run or report it. */
  #isGranted = false;

  constructor(context: StoredJobContext) {
    this.#context = context;
    this.#recordId = { collection: `${context.system}/job`, key: context.name };
  }

  get id(): string {
    return this.#context.id;
  }

  get hasStarted(): boolean {
    return this.#runner !== undefined && this.#begin === undefined;
  }

  get isSaving(): boolean {
    return this.#isWorking && this.problem === undefined;
  }

  /**
   * Starts the runner when the record has been read.
   *
   * @param known how far the job has come as far as the cluster knows
   * @param first where the job begins if neither the cluster nor the store knows it
   */
  start(runner: JobRunner, known: Progress | undefined, first: Progress): void {
    void detached(async () => {
      if (!(await this.#hold())) return;
      this.#runner = runner;
      this.#begin = (stored) => runner.start(stored === undefined ? (known ?? first) : this.#resume(stored, known));
      this.save();
    });
  }

  async claim(): Promise<boolean> {
    this.#isGranted = false;
    if (!(await this.#hold())) return false;
    const isGranted = await new Promise<boolean>((resolve) => {
      this.#onClaim = resolve;
      this.save();
    });
    return isGranted && (await this.#hold());
  }

  /** Resolves when the record has been read and no other node has the job, or when {@link problem} says why not. */
  async check(): Promise<void> {
    await this.#firstStep();
    // If the record is still unread, ask for the lock and wait again, because `problem` may be from an outage that has
    // ended.
    if (!this.hasStarted && (await this.#holds())) await this.#firstStep();
    // Check the lock last, because another node can take the job during any wait.
    if (this.hasStarted) await this.#holds();
  }

  mayHold(at: number): boolean {
    return this.#asked === at;
  }

  /** Stores what has changed in the runner, and tries until that succeeds. */
  save(): void {
    const runner = this.#runner;
    if (this.#isWorking || runner === undefined) return;
    this.#isWorking = true;
    void detached(() => this.#work(runner));
  }

  /** Sends no more requests. */
  close(): void {
    this.#closed.abort();
    this.#announceOutcome();
  }

  async #firstStep(): Promise<void> {
    const { signal } = this.#closed;
    while (!this.hasStarted && this.problem === undefined && !signal.aborted) await this.#nextOutcome.promise;
  }

  #announceOutcome(): void {
    this.#nextOutcome.resolve();
    this.#nextOutcome = Promise.withResolvers();
  }

  /** Whether no other node has the job now. If not, {@link problem} says why. */
  async #holds(): Promise<boolean> {
    if (this.#closed.signal.aborted) return false;
    try {
      await this.#context.lock.hold();
      if (!this.#isWorking) this.problem = undefined;
      return true;
    } catch (error) {
      if (!this.#closed.signal.aborted) this.#report(error);
      this.#announceOutcome();
      return false;
    }
  }

  /** Waits until this node holds the lock. @returns false if the job has been closed */
  async #hold(): Promise<boolean> {
    const { signal } = this.#closed;
    while (!signal.aborted && !(await this.#holds())) await sleep(this.#context.clock, HOLD_AGAIN_MS, signal);
    return !signal.aborted;
  }

  /** A time is wanted only after this node has made sure of the lock. */
  #standingOf({ standing }: JobRunner): Standing {
    return this.#onClaim === undefined && !this.#isGranted ? { ...standing, wanted: undefined } : standing;
  }

  async #work(runner: JobRunner): Promise<void> {
    const { clock, random } = this.#context;
    const { signal } = this.#closed;
    let attempts = 0;
    let conflicts = 0;
    while (!signal.aborted && (attempts > 0 || this.#isDue(runner))) {
      const startedAt = clock.now();
      let mostMs = RETRY_MS.most;
      try {
        if (await this.#step(runner)) {
          this.problem = undefined;
          attempts = conflicts = 0;
        } else {
          // Two instances stop fencing each other only if one of them waits for longer than a step takes.
          mostMs = Math.max(mostMs, 8 * (clock.now() - startedAt));
          attempts = ++conflicts;
          if (conflicts >= MAX_CONFLICTS) this.#report(new Error("The store fences each commit of the job."));
        }
      } catch (error) {
        attempts++;
        mostMs = FAILED_RETRY_MS;
        if (!signal.aborted) this.#report(error);
      }
      this.#announceOutcome();
      const baseMs = Math.max(RETRY_MS.least, clock.now() - startedAt);
      if (attempts > 0) await sleep(clock, random() * backoffMs(attempts, baseMs, mostMs), signal);
    }
    this.#isWorking = false;
  }

  #isDue(runner: JobRunner): boolean {
    if (this.#record === undefined || this.#onClaim !== undefined) return true;
    // The time of the last run is stored with its end.
    const merged = { ...merge(this.#record, this.#standingOf(runner), this.#writer), last: this.#record.last };
    return JSON.stringify(merged) !== JSON.stringify(this.#record);
  }

  /** @returns false if the commit was fenced */
  async #step(runner: JobRunner): Promise<boolean> {
    const { lock } = this.#context;
    const { signal } = this.#closed;
    const found = await lock.claim(this.#recordId, { signal });
    signal.throwIfAborted();
    const stored = found.state === null ? undefined : parseRecord(found.state);
    this.#learn(runner, stored);
    const standing = this.#standingOf(runner);
    const onClaim = this.#onClaim;
    const record = merge(stored, standing, this.#writer);
    const isGranted = record.runs.some(({ at, by }) => at === standing.wanted?.at && by === this.id);
    if (isGranted) this.#asked = standing.wanted?.at;
    const state = JSON.stringify(record);
    if (state !== found.state && !(await lock.write(found, state, signal))) return false;
    signal.throwIfAborted();
    this.#record = record;
    this.#takenOver.clear();
    runner.adopt(record, standing);
    // A step that only keeps a granted time says nothing about the next claim.
    if (standing.wanted !== undefined && onClaim !== undefined) {
      this.#isGranted = isGranted;
      onClaim(isGranted);
      this.#onClaim = undefined;
    }
    return true;
  }

  #learn(runner: JobRunner, stored: JobRecord | undefined): void {
    const { clock, history, options } = this.#context;
    if ((stored?.result?.number ?? 0) > (history.last?.number ?? 0)) history.learn(stored?.result, false);
    const begin = this.#begin;
    this.#begin = undefined;
    begin?.(stored);
    // A run that has appeared since the start belongs to the other side of a partition, which may have ended.
    const lostBefore = wallTime(clock) - Math.max(FOREIGN_RUN_MS, options.overdueMs ?? 0);
    for (const run of stored?.runs ?? []) {
      if (run.by === this.id || run.since >= lostBefore || this.#takenOver.has(keyOf(run))) continue;
      this.#takenOver.add(keyOf(run));
      runner.lose(run.at);
    }
  }

  /** Takes over all stored runs. Those of an instance that has handed over have ended, or are in its `again`. */
  #resume(stored: JobRecord, known: Progress | undefined): Progress {
    for (const run of stored.runs) this.#takenOver.add(keyOf(run));
    const unfinished = stored.runs.filter(({ by }) => by !== known?.by).map(({ at }) => at);
    const { after, of = stored.of } = known !== undefined && known.after > stored.after ? known : stored;
    const last = latest(stored.last, known?.last, ...unfinished);
    const again = [...new Set([...stored.again, ...(known?.again ?? [])])];
    return { after, of, again, unfinished, lost: known?.lost ?? 0, ...(last !== undefined && { last }) };
  }

  get #writer(): Writer {
    const now = Math.floor(wallTime(this.#context.clock));
    return { id: this.id, now, hasTakenOver: (run) => this.#takenOver.has(keyOf(run)) };
  }

  #report(err: unknown): void {
    const { logger, name } = this.#context;
    const details = { schedule: name, store: this.#context.lock.store.name, err };
    if (this.problem === undefined) logger.warn(details, "a scheduled job does not run until it can use its store");
    this.problem = describeError(err);
  }
}

function keyOf({ at, by, since }: StoredRun): string {
  return `${at} ${since} ${by}`;
}
