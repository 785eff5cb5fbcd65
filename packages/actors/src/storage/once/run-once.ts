import type { Turn } from "../gate/turn.js";

/**
 * The callbacks with which `runOnce` stores how far a method has got, so that a repetition does not run it again. They
 * write a receipt for a call with an idempotency key, or the receiver's progress for a `storage.send()`. Each note is
 * in the same commit as the writes that it tells of.
 */
export interface Outcomes {
  /**
   * Called when the method commits early, while it is still running, so that this commit can note that the method has
   * begun. After a crash, only such a note keeps a repetition from running the method again.
   *
   * @param hasWritten false if the method has written nothing, and has only made a call, published or flushed
   */
  committing(hasWritten: boolean): void;
  /**
   * Called when the method has returned, to store its success in the same commit as its last writes.
   *
   * @returns the response for the caller
   * @throws to fail the method, but only before it has noted anything
   */
  returned(result: unknown): unknown;
  /**
   * Called when the method has thrown, after its writes since its last commit have been undone.
   *
   * @returns the response for the caller
   * @throws the error for the caller, if the call is to fail
   */
  threw(error: unknown): unknown;
}

/**
 * Runs a method that must not take effect twice, and lets `outcomes` note each early commit, the result or the error
 * together with the method's writes. A synchronous method stays synchronous.
 */
export function runOnce(turn: Turn, run: () => unknown, outcomes: Outcomes): unknown {
  // In a reentrant actor, the call has left the mailbox, and may have waited for the very call that was undone.
  const { undoHook } = turn.gate;
  if (undoHook?.isRunning) return undoHook.over().then(() => runOnce(turn, run, outcomes));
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

/**
 * Runs functions with the same key one after the other. In a reentrant actor, this keeps calls with the same
 * idempotency key, or sends that have to be handled in order, from overlapping.
 */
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
