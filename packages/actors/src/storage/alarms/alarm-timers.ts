import type { Clock, Timer } from "@rollcall/core";
import { Queue, wallTime } from "@rollcall/core/internal";
import { afterFailure, LAST_RETRY_MS, type Task } from "../../kernel/index.js";

/** How far ahead alarms get timers in memory, in milliseconds. Later alarms stay only in the store. */
export const HORIZON_MS = 10_000;
/** How late an alarm has to be before it is reported as overdue, in milliseconds. */
const OVERDUE_MS = 5_000;
/** The most actors of one type that alarms start at once while the node is short of memory for stored states. */
const CROWDED_AT_ONCE = 64;
/**
 * While due alarms wait, how often the node checks which woken actors have finished loading. Those actors no longer
 * count against `CROWDED_AT_ONCE`, so more can be woken. In milliseconds.
 */
const COUNT_EVERY_MS = 1_000;
/** The first backoff after an actor could not be started for its alarm, or has not got to run it. In milliseconds. */
const WAKE_AGAIN_MS = 250;
/**
 * The most timers that a type keeps for alarms that have failed. Further failed alarms get no timer, which bounds the
 * memory. A later look at the store's due alarms finds them again.
 */
const MAX_REPEATED = 20_000;

/** When an actor has to be woken for its next alarm. Both times are in milliseconds since 1970. */
export interface Waking {
  /** The time for which the actor's alarm was set. */
  readonly at: number;
  /** When the next attempt of the alarm is due. Equal to `at` at first, and later than `at` after a failure. */
  readonly nextAt: number;
}

/**
 * The outcome of waking an actor for an alarm. `next` is the actor's next alarm, if it has one. `retryWithinMs` means
 * that the wake has to be repeated, and limits the backoff before the repetition.
 */
export type Woken = { readonly next: Waking | undefined } | { readonly retryWithinMs: number };

export interface AlarmTimersContext {
  readonly clock: Clock;
  /**
   * How long alarms still have to wait after the process has stood still, because the cluster may have removed this
   * node meanwhile. See `NodeStorage.quietMs`.
   */
  readonly quietMs: () => number;
  /** Whether the node is short of memory for stored states, so that loads have had to wait lately. */
  readonly isCrowded: () => boolean;
  /** Whether the actor with this name is running, and has loaded its state. */
  readonly runs: (name: string) => boolean;
  /** Runs a task when the node's limit on background work (`maxBackgroundTasks`) has room. See `WorkLimit.run`. */
  readonly limit: (kind: string, task: Task) => void;
  /**
   * Called when a failed alarm gets no timer because there are too many. The store then has to be asked for due alarms
   * again, to find that alarm.
   */
  readonly dropped?: () => void;
  /** Fires the next alarm of an actor, and starts the actor if needed. Calls `done` once, with the outcome. */
  readonly wake: (name: string, done: (woken: Woken) => void) => void;
}

interface Entry {
  readonly name: string;
  at: number;
  /** The timer for the actor's next alarm. Undefined once the alarm is due, while the actor waits or is woken. */
  timer: Timer | undefined;
  failures: number;
  readonly isRepeated: boolean;
  /** Whether this alarm was found by a listing of the stored alarms, and its actor has not been woken for it yet. */
  isListed: boolean;
}

/**
 * Keeps a timer for each actor of one type whose next alarm is due soon. Wakes each actor at its time, but only a
 * limited number of actors at once.
 */
export class AlarmTimers {
  /**
   * How many of the alarms that were found by asking the store (a listing) still wait to be tried. A listing pauses
   * while there are too many, which bounds the memory.
   */
  listed = 0;
  readonly #context: AlarmTimersContext;
  readonly #entries = new Map<string, Entry>();
  readonly #due = new Queue<Entry>();
  /**
   * The running actors whose alarms are due while the node is short of memory. They need no more memory, so they do not
   * wait behind the actors that have to load.
   */
  readonly #dueRunning = new Queue<Entry>();
  /**
   * The actors whose alarms are due again after a failure. They have their own queue, so that other alarms do not wait
   * behind them.
   */
  readonly #dueAgain = new Queue<Entry>();
  /** The actors that are being woken, and may still need memory to load their states. */
  readonly #waking = new Set<Entry>();
  /** The queues that have asked the node's limit on background work for a turn. Each asks for one turn at a time. */
  readonly #asking = new Set<Queue<Entry>>();
  #repeated = 0;
  /**
   * Tells which stored alarms may be *dropped* ones: failed alarms that got no timer because of `MAX_REPEATED`. The
   * node does not remember them one by one, but only the latest time for which any of them was set. They share one
   * backoff, during which listings skip all alarms up to this time.
   */
  #droppedUpTo = -Infinity;
  /** When the shared backoff of the dropped alarms (see `#droppedUpTo`) ends. Undefined if there is no such backoff. */
  #droppedUntil: number | undefined;
  /**
   * The present listing sets no timer for alarms up to this time. It is `#droppedUpTo` if the listing skips the dropped
   * alarms because they still back off, and otherwise -Infinity.
   */
  #skipsUpTo = -Infinity;
  #pause: Timer | undefined;
  #isStopped = false;

  constructor(context: AlarmTimersContext) {
    this.#context = context;
  }

  /** Replaces the timer of an actor with one for the next alarm that the actor has reported. */
  set(name: string, next: Waking | undefined): void {
    const entry = this.#entries.get(name);
    // Change nothing if the actor waits to be woken, or is being woken. Its next alarm gets a timer when that has
    // ended.
    if (entry !== undefined && entry.timer === undefined) return;
    if (entry !== undefined) this.#remove(entry);
    if (next !== undefined && next.at <= wallTime(this.#context.clock) + HORIZON_MS) this.#add(name, next, 0, false);
  }

  /**
   * Called before the store is asked for due alarms (a listing). Failed alarms that got no timer stay due in the store,
   * so each listing would retry them. This makes the listing skip them until their shared backoff has ended.
   *
   * @param mayFindOld whether the listing may find overdue alarms that this node has never tried, as in a shard that it
   *   has just got. It then skips nothing
   */
  beginListing(mayFindOld: boolean): void {
    const isPaused = !mayFindOld && this.#context.clock.now() < (this.#droppedUntil ?? -Infinity);
    this.#skipsUpTo = isPaused ? this.#droppedUpTo : -Infinity;
    if (!isPaused) this.#droppedUntil = undefined;
  }

  /**
   * Sets a timer for an alarm that the store has listed as due soon. Does nothing if the actor has a timer or is due
   * already, because the store's list may be out of date.
   */
  list(name: string, at: number): void {
    if (at > this.#skipsUpTo && !this.#entries.has(name)) this.#add(name, { at, nextAt: at }, 0, true);
  }

  /** Ends the backoff of an actor that could not be woken, so that its alarm is tried again at once. */
  retry(name: string): void {
    const entry = this.#entries.get(name);
    if (entry !== undefined && entry.failures > 0) this.set(name, { at: entry.at, nextAt: entry.at });
  }

  /** Whether the last attempt to wake this actor for its alarm has failed, so that the actor is in a backoff. */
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
