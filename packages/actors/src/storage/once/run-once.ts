import type { Turn } from "../gate/turn.js";

/** Notes in the record what has become of a method. Each note is in the same commit as the writes that it tells of. */
export interface Outcomes {
  /** The method commits early, and may never end. @param hasWritten false if it has only sent something or flushed */
  committing(hasWritten: boolean): void;
  /** @returns the response @throws before it has noted anything, to fail the method */
  returned(result: unknown): unknown;
  /** The writes of the method since its last commit are undone. @returns the response, or throws it */
  threw(error: unknown): unknown;
}

/** Runs a method that must not take effect twice. A synchronous method stays synchronous. */
export function runOnce(turn: Turn, run: () => unknown, outcomes: Outcomes): unknown {
  const fail = (error: unknown) => {
    turn.watchCommits(undefined);
    turn.gate.undo(turn);
    return outcomes.threw(turn.whyFailed() ?? error);
  };
  const succeed = (result: unknown) => {
    try {
      turn.throwIfFailed();
      const response = outcomes.returned(result);
      turn.watchCommits(undefined);
      turn.gate.sealDraft();
      return response;
    } catch (error) {
      return fail(error);
    }
  };
  let result: unknown;
  try {
    turn.watchCommits(outcomes.committing);
    result = run();
  } catch (error) {
    return fail(error);
  }
  return result instanceof Promise ? result.then(succeed, fail) : succeed(result);
}

/** Lets the calls of a reentrant actor take turns if they have the same key. */
export class KeyedMutex {
  readonly #last = new Map<string, Promise<void>>();

  take(key: string, run: () => unknown): unknown {
    const result = this.#last.get(key)?.then(run) ?? run();
    if (!(result instanceof Promise)) return result;
    const forget = () => void (this.#last.get(key) === ended && this.#last.delete(key));
    const ended: Promise<void> = result.then(forget, forget);
    this.#last.set(key, ended);
    return result;
  }
}
