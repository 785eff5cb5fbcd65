// These are functions and not methods of the storage, because the test doubles of programs implement its interfaces.
import type { ListsAndSends } from "./durable-storage.js";

/** The second argument of `onTask`. */
export interface TaskRun {
  /**
   * Aborts on `stopTask`, and when the instance has to stop. Pass it to everything that the task awaits. Unless
   * `stopTask` was the reason, the task then runs again, whether it returns or throws.
   */
  readonly signal: AbortSignal;
  /** Counts from 1, and grows with each error and each crash. A planned move does not count. */
  readonly attempt: number;
}

export interface TaskControl {
  startTask(name: string): void;
  stopTask(name: string): boolean;
  hasTask(name: string): boolean;
}

const controlOf = (storage: ListsAndSends) => storage as ListsAndSends & TaskControl;

/**
 * Calls `onTask(name, { signal })` of the actor when the current call has committed. The actor handles calls while the
 * task runs. A task that throws or is interrupted runs again, like an alarm. If the task is running already, one more
 * run follows.
 *
 * @param storage `this.context.storage`
 * @param name 1 to 200 characters
 * @throws ActorError `INVALID_ACTOR` without the method `onTask`; `INVALID_OPTION` without a store
 */
export function startTask(storage: ListsAndSends, name: string): void {
  controlOf(storage).startTask(name);
}

/** Aborts the signal of a task at once, and deletes the task with the current call. @returns whether there was one */
export function stopTask(storage: ListsAndSends, name: string): boolean {
  return controlOf(storage).stopTask(name);
}

/** Whether a task runs, or is going to. */
export function hasTask(storage: ListsAndSends, name: string): boolean {
  return controlOf(storage).hasTask(name);
}
