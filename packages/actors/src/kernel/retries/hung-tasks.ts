import type { Clock } from "@rollcall/core";

/** Number of actors that a type remembers, and of tasks for each actor. */
const REMEMBERED = { actors: 10_000, tasks: 100 };
/** The highest time limit of a task, as a multiple of `hookTimeoutMs`. */
const MOST_FACTOR = 64;
/** The pause after an attempt, as a multiple of its duration. */
const PAUSE_FACTOR = 4;

interface Instance {
  readonly name: string;
}

interface HungTask {
  readonly limitMs: number;
  readonly resumesAt: number;
}

/**
 * The alarms, sends and compensations of one type that were given up because they blocked calls. Such a task may only be
 * slow, so its time limit doubles. Its pause grows with the limit, so that the actor serves calls most of the time.
 *
 * By default, a task runs for 1 minute, pauses for 4, runs for 2, pauses for 8, and so on. A success resets the limit
 * and the pause, and so does a deploy or a `restart` of the key. If a later attempt throws, the task pauses for four
 * times the duration of that attempt.
 */
export class HungTasks {
  readonly #clock: Clock;
  readonly #firstLimitMs: number;
  readonly #byActor = new Map<string, Map<string, HungTask>>();
  readonly #running = new WeakMap<object, string>();

  constructor(clock: Clock, hookTimeoutMs: number) {
    this.#clock = clock;
    this.#firstLimitMs = hookTimeoutMs;
  }

  /** The time until the next attempt of a task may begin. */
  pauseMs(actor: string, task: string): number {
    const hung = this.#find(actor, task);
    return hung === undefined ? 0 : Math.max(0, hung.resumesAt - this.#clock.now());
  }

  /** Notes that the handler of a task is called. @returns a function that must be called when the handler ends */
  begin(instance: object, name: string, task: string): (isDone: boolean) => void {
    const begunAt = this.#clock.now();
    this.#running.set(instance, task);
    return (isDone) => {
      // Ignore the end of an attempt that was given up, because it has no effect.
      const hung = this.#running.delete(instance) ? this.#find(name, task) : undefined;
      if (hung === undefined) return;
      if (isDone) this.#remove(name, task);
      else this.#pause(name, task, Math.min(this.#clock.now() - begunAt, hung.limitMs), hung.limitMs);
    };
  }

  /** How long the present work of an instance may block calls. */
  limitMs(instance: Instance): number {
    return this.#find(instance.name, this.#running.get(instance))?.limitMs ?? this.#firstLimitMs;
  }

  /** Pauses the running task of an instance, and raises its limit. Does nothing if the instance runs no task. */
  giveUp(instance: Instance): void {
    const [task, limitMs] = [this.#running.get(instance), this.limitMs(instance)];
    if (task === undefined) return;
    this.#running.delete(instance);
    this.#pause(instance.name, task, limitMs, Math.min(2 * limitMs, MOST_FACTOR * this.#firstLimitMs));
  }

  forget(actor: string): void {
    this.#byActor.delete(actor);
  }

  #find(actor: string, task: string | undefined): HungTask | undefined {
    return task === undefined ? undefined : this.#byActor.get(actor)?.get(task);
  }

  #remove(actor: string, task: string): void {
    const tasks = this.#byActor.get(actor);
    if (tasks?.delete(task) && tasks.size === 0) this.forget(actor);
  }

  #pause(actor: string, task: string, blockedMs: number, limitMs: number): void {
    const now = this.#clock.now();
    const tasks = this.#byActor.getOrInsertComputed(actor, () => new Map<string, HungTask>());
    tasks.delete(task);
    // Begin the pause after the next attempts of the actor's other hung tasks, which would otherwise fill it.
    const from = Math.max(now, ...Array.from(tasks.values(), (other) => other.resumesAt + other.limitMs));
    const latest = now + PAUSE_FACTOR * MOST_FACTOR * this.#firstLimitMs;
    tasks.set(task, { limitMs, resumesAt: Math.min(from + PAUSE_FACTOR * blockedMs, latest) });
    trim(tasks, REMEMBERED.tasks);
    trim(this.#byActor, REMEMBERED.actors);
  }
}

function trim(map: Map<string, unknown>, size: number): void {
  if (map.size > size) map.delete(map.keys().next().value as string);
}
