import { type Clock, type Timer, wallTime } from "@rollcall/core";
import { Queue } from "@rollcall/core/internal";
import { afterFailure, LAST_RETRY_MS, type Task } from "../../kernel/index.js";

/** Alarms that are due within this time have timers. Later ones stay in the store. In milliseconds. */
export const HORIZON_MS = 10_000;
/** An alarm counts as overdue after this time, in milliseconds. */
const OVERDUE_MS = 5_000;
/**
 * Maximum number of actors that start at once while the node is crowded, and how often they are counted, in
 * milliseconds.
 */
const CROWDED_AT_ONCE = 64;
const COUNT_EVERY_MS = 1_000;
/** The first pause after an actor could not be started, or has not got to its alarm, in milliseconds. */
const WAKE_AGAIN_MS = 250;
/** Maximum number of entries for alarms that have failed. Further ones are dropped, and a listing finds them again. */
const MAX_REPEATED = 20_000;

/** When an actor has to be woken, in milliseconds since 1970. */
export interface Waking {
  /** The time of its alarm. */
  readonly at: number;
  /** Later than `at` after a failure. */
  readonly nextAt: number;
}

/** How waking ended: with the next alarm of the actor, or with the longest pause before another attempt. */
export type Woken = { readonly next: Waking | undefined } | { readonly retryWithinMs: number };

export interface AlarmTimersContext {
  readonly clock: Clock;
  /** See `NodeStorage.quietMs`. */
  readonly quietMs: () => number;
  /** See `LiveBytes.isCrowded`. */
  readonly isCrowded: () => boolean;
  /** Whether an actor has loaded its state. */
  readonly runs: (name: string) => boolean;
  /** See `WorkLimit.run`. */
  readonly limit: (kind: string, task: Task) => void;
  /** An alarm has got no timer, so a listing has to find it. */
  readonly dropped?: () => void;
  /** Fires the first alarm of an actor. Calls `done` once. */
  readonly wake: (name: string, done: (woken: Woken) => void) => void;
}

interface Entry {
  readonly name: string;
  at: number;
  /** Undefined once the actor is due. */
  timer: Timer | undefined;
  failures: number;
  readonly isRepeated: boolean;
  /** Whether it comes from a listing, and has not been tried yet. */
  isListed: boolean;
}

/** The actors of one type whose next alarm is near. Wakes each at its time, and a limited number at once. */
export class AlarmTimers {
  /** Number of entries that come from listings and have not been tried. */
  listed = 0;
  readonly #context: AlarmTimersContext;
  readonly #entries = new Map<string, Entry>();
  readonly #due = new Queue<Entry>();
  /** Due actors that are running. They need no more memory, so they do not wait behind actors that have to load. */
  readonly #dueRunning = new Queue<Entry>();
  /** Due actors whose alarms have failed. The other alarms do not wait behind them. */
  readonly #dueAgain = new Queue<Entry>();
  /** The actors that are being woken, and may still need room. */
  readonly #waking = new Set<Entry>();
  /** The queues whose first actor waits for the node's limit. */
  readonly #asking = new Set<Queue<Entry>>();
  #repeated = 0;
  /** The dropped alarms share one backoff: the time of the latest one, and the end of their pause. */
  #droppedUpTo = -Infinity;
  #droppedUntil: number | undefined;
  /** The present listing leaves out the alarms up to this time. */
  #skipsUpTo = -Infinity;
  #pause: Timer | undefined;
  #isStopped = false;

  constructor(context: AlarmTimersContext) {
    this.#context = context;
  }

  /** Replaces the timer of an actor with one for the next alarm that the actor has reported. */
  set(name: string, next: Waking | undefined): void {
    const entry = this.#entries.get(name);
    // Keep the entry of an actor that is due. The actor reports its next alarm when it has been woken.
    if (entry !== undefined && entry.timer === undefined) return;
    if (entry !== undefined) this.#remove(entry);
    if (next !== undefined && next.at <= wallTime(this.#context.clock) + HORIZON_MS) this.#add(name, next, 0, false);
  }

  /** @param mayFindOld whether the listing may find overdue alarms that this node has never tried */
  beginListing(mayFindOld: boolean): void {
    const isPaused = !mayFindOld && this.#context.clock.now() < (this.#droppedUntil ?? -Infinity);
    this.#skipsUpTo = isPaused ? this.#droppedUpTo : -Infinity;
    if (!isPaused) this.#droppedUntil = undefined;
  }

  /** Adds an alarm from a listing, unless the actor has an entry: a listing may be out of date. */
  list(name: string, at: number): void {
    if (at > this.#skipsUpTo && !this.#entries.has(name)) this.#add(name, { at, nextAt: at }, 0, true);
  }

  /** Ends the pause after an actor could not be woken. */
  retry(name: string): void {
    const entry = this.#entries.get(name);
    if (entry !== undefined && entry.failures > 0) this.set(name, { at: entry.at, nextAt: entry.at });
  }

  /** Whether the actor could not be woken the last time. */
  hasFailed(name: string): boolean {
    return (this.#entries.get(name)?.failures ?? 0) > 0;
  }

  isDue(name: string): boolean {
    const entry = this.#entries.get(name);
    return entry !== undefined && entry.timer === undefined;
  }

  overdue(): { readonly overdue: number; readonly overdueMs: number; readonly earliest: string | undefined } {
    const now = wallTime(this.#context.clock);
    let overdue = 0;
    let overdueMs = 0;
    let earliest: string | undefined;
    for (const { at, name } of this.#entries.values()) {
      if (now - at <= OVERDUE_MS) continue;
      overdue++;
      if (now - at > overdueMs) earliest = name;
      overdueMs = Math.max(overdueMs, now - at);
    }
    return { overdue, overdueMs, earliest };
  }

  stop(): void {
    this.#isStopped = true;
    this.#pause?.cancel();
    for (const entry of this.#entries.values()) this.#remove(entry);
  }

  #add(name: string, { at, nextAt }: Waking, failures: number, isListed: boolean, retryWithinMs = LAST_RETRY_MS): void {
    if (this.#isStopped) return;
    const isRepeated = nextAt > at;
    if (isRepeated && this.#repeated >= MAX_REPEATED) {
      this.#drop(at, retryWithinMs);
      return;
    }
    const { clock } = this.#context;
    const schedule = () => clock.schedule(Math.max(0, nextAt - wallTime(clock)), ring);
    const ring = () => {
      // Schedule again if the timer has fired early: timers do not follow the wall clock exactly.
      entry.timer = wallTime(clock) < nextAt ? schedule() : undefined;
      if (entry.timer !== undefined) return;
      const queue = isRepeated || (isListed && at <= this.#droppedUpTo) ? this.#dueAgain : this.#due;
      (this.#context.isCrowded() && this.#context.runs(name) ? this.#dueRunning : queue).push(entry);
      this.#proceed();
    };
    const entry: Entry = { name, at, timer: schedule(), failures, isListed, isRepeated };
    this.#entries.set(name, entry);
    if (isListed) this.listed++;
    if (isRepeated) this.#repeated++;
  }

  #drop(at: number, retryWithinMs: number): void {
    this.#droppedUpTo = Math.max(this.#droppedUpTo, at);
    this.#droppedUntil = Math.min(this.#droppedUntil ?? Infinity, this.#context.clock.now() + retryWithinMs);
    this.#context.dropped?.();
  }

  #remove(entry: Entry): void {
    entry.timer?.cancel();
    this.#entries.delete(entry.name);
    if (entry.isRepeated) this.#repeated--;
    this.#unlist(entry);
  }

  #unlist(entry: Entry): void {
    if (entry.isListed) this.listed--;
    entry.isListed = false;
  }

  #proceed(): void {
    this.#ask(this.#dueRunning, "alarms of running actors");
    this.#ask(this.#due, "alarms");
    this.#ask(this.#dueAgain, "repeated alarms");
    if (this.#isStopped || this.#due.length + this.#dueRunning.length + this.#dueAgain.length === 0) return;
    this.#pause ??= this.#context.clock.schedule(this.#context.quietMs() || COUNT_EVERY_MS, () => {
      this.#pause = undefined;
      for (const entry of this.#waking) if (this.#context.runs(entry.name)) this.#waking.delete(entry);
      this.#proceed();
    });
  }

  #ask(queue: Queue<Entry>, kind: string): void {
    if (this.#asking.has(queue) || !this.#mayWake(queue)) return;
    this.#asking.add(queue);
    this.#context.limit(kind, (release) => {
      this.#asking.delete(queue);
      if (this.#mayWake(queue)) this.#wake(queue.shift() as Entry, release);
      else release();
      this.#proceed();
    });
  }

  #mayWake(queue: Queue<Entry>): boolean {
    if (queue.length === 0 || this.#isStopped || this.#context.quietMs() > 0) return false;
    return queue === this.#dueRunning || this.#waking.size < CROWDED_AT_ONCE || !this.#context.isCrowded();
  }

  #wake(entry: Entry, release: () => void): void {
    const { at, failures, name } = entry;
    this.#unlist(entry);
    this.#waking.add(entry);
    this.#context.wake(name, (woken) => {
      this.#waking.delete(entry);
      this.#remove(entry);
      if ("next" in woken) this.set(name, woken.next);
      else {
        const nextAt = wallTime(this.#context.clock) + afterFailure(failures + 1, WAKE_AGAIN_MS, woken.retryWithinMs);
        this.#add(name, { at, nextAt }, failures + 1, false, woken.retryWithinMs);
      }
      release();
      this.#proceed();
    });
  }
}
