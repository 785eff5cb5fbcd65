import { type Clock, type Timer, wallTime } from "@rollcall/core";
import { Queue } from "@rollcall/core/internal";
import { afterFailedWaking } from "./alarm-backoff.js";

/** Alarms that are due within this time have timers. Later ones stay in the store. In milliseconds. */
export const HORIZON_MS = 10_000;
/** An alarm counts as overdue after this time, in milliseconds. */
const OVERDUE_MS = 5_000;
/** Maximum number of actors that are woken at the same time, and how long a slow one counts, in milliseconds. */
const AT_ONCE = 2_000;
const COUNTS_FOR_MS = 1_000;
/** The same for actors that have to start while the node is crowded. */
const CROWDED_AT_ONCE = 64;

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
  /** Fires the first alarm of an actor. Calls `done` once. */
  readonly wake: (name: string, done: (woken: Woken) => void) => void;
}

interface Entry {
  readonly name: string;
  at: number;
  /** Undefined once the actor is due. */
  timer: Timer | undefined;
  failures: number;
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
  /** Due actors that run. They need no room, so they do not wait behind those that do. */
  readonly #dueRunning = new Queue<Entry>();
  /** The actors that are being woken, and count against the limit. */
  #waking = new Set<Entry>();
  #pause: Timer | undefined;
  #isProceeding = false;
  #isStopped = false;

  constructor(context: AlarmTimersContext) {
    this.#context = context;
  }

  /** What a running actor knows. */
  set(name: string, next: Waking | undefined): void {
    const entry = this.#entries.get(name);
    // One that is due reports its next alarm when it has been woken.
    if (entry !== undefined && entry.timer === undefined) return;
    if (entry !== undefined) this.#remove(entry);
    if (next !== undefined && next.at <= wallTime(this.#context.clock) + HORIZON_MS) this.#add(name, next, 0, false);
  }

  /** What a listing says. It may be out of date. */
  list(name: string, at: number): void {
    if (!this.#entries.has(name)) this.#add(name, { at, nextAt: at }, 0, true);
  }

  /** Ends the pause after an actor could not be woken. */
  retry(name: string): void {
    const entry = this.#entries.get(name);
    if (entry !== undefined && entry.failures > 0) this.set(name, { at: entry.at, nextAt: entry.at });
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

  #add(name: string, { at, nextAt }: Waking, failures: number, isListed: boolean): void {
    if (this.#isStopped) return;
    const { clock } = this.#context;
    const schedule = () => clock.schedule(Math.max(0, nextAt - wallTime(clock)), ring);
    const ring = () => {
      // Timers do not follow the calendar exactly.
      entry.timer = wallTime(clock) < nextAt ? schedule() : undefined;
      if (entry.timer !== undefined) return;
      (this.#context.isCrowded() && this.#context.runs(name) ? this.#dueRunning : this.#due).push(entry);
      this.#proceed();
    };
    const entry: Entry = { name, at, timer: schedule(), failures, isListed };
    this.#entries.set(name, entry);
    if (isListed) this.listed++;
  }

  #remove(entry: Entry): void {
    entry.timer?.cancel();
    this.#entries.delete(entry.name);
    this.#unlist(entry);
  }

  #unlist(entry: Entry): void {
    if (entry.isListed) this.listed--;
    entry.isListed = false;
  }

  #proceed(): void {
    if (this.#isProceeding || this.#isStopped) return;
    this.#isProceeding = true;
    const quietMs = this.#context.quietMs();
    const atOnce = this.#context.isCrowded() ? CROWDED_AT_ONCE : AT_ONCE;
    while (quietMs === 0 && this.#dueRunning.length > 0) this.#wake(this.#dueRunning.shift() as Entry);
    while (quietMs === 0 && this.#due.length > 0 && this.#waking.size < atOnce) this.#wake(this.#due.shift() as Entry);
    this.#isProceeding = false;
    if (this.#due.length + this.#dueRunning.length === 0) return;
    this.#pause ??= this.#context.clock.schedule(quietMs || COUNTS_FOR_MS, () => {
      this.#pause = undefined;
      // Handlers that hang must not keep the alarms of other actors from firing. Starts that wait for room still count.
      const { isCrowded, runs } = this.#context;
      this.#waking = new Set(isCrowded() ? [...this.#waking].filter(({ name }) => !runs(name)) : []);
      this.#proceed();
    });
  }

  #wake(entry: Entry): void {
    const { at, failures, name } = entry;
    this.#unlist(entry);
    this.#waking.add(entry);
    this.#context.wake(name, (woken) => {
      this.#waking.delete(entry);
      this.#remove(entry);
      if ("next" in woken) this.set(name, woken.next);
      else {
        const nextAt = wallTime(this.#context.clock) + afterFailedWaking(failures, woken.retryWithinMs);
        this.#add(name, { at, nextAt }, failures + 1, false);
      }
      this.#proceed();
    });
  }
}
