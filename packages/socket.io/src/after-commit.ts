import type { OutputScope } from "@rollcall/cluster/extension";
import { DONE } from "./immediate-adapter.js";

/** Something that an actor with a storage sends. */
export interface Output<Value> {
  readonly value: Value;
  /** Copies the value if it has to wait. Throws what `send` would throw for it. */
  copy(value: Value): Value;
  send(value: Value): void;
  /** The output has waited and is never sent, because the writes were not confirmed or `send` has thrown. */
  fail(error: unknown): void;
}

/**
 * Sends at once if the actor waits for no commit, and otherwise after it, in order with the actor's other outputs. The
 * copy of the scope is not enough: it shares objects of classes, which Socket.IO sends as JSON.
 *
 * @throws what `copy` throws, or `send` if it is called at once
 */
export function afterCommit<Value>(scope: OutputScope, { copy, fail, send, value }: Output<Value>): void {
  let release = () => send(value);
  let isSent = false;
  let thrown: { readonly error: unknown } | undefined;
  const released = scope.send(undefined, () => {
    isSent = true;
    try {
      release();
    } catch (error) {
      thrown = { error };
    }
    return DONE;
  });
  if (thrown !== undefined) throw thrown.error;
  if (isSent) return;
  // If `copy` throws, the place in the queue stays empty.
  release = () => {};
  const held = copy(value);
  release = () => send(held);
  released.then(() => thrown && fail(thrown.error), fail);
}
