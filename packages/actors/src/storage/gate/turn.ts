import { committed } from "../../actor-error.js";
import type { CallEnd } from "../../calls/delivery.js";
import { CallerContext } from "../../interception/call-context.js";
import { inScope, type Once, type OutputScope } from "../../interception/output-scope.js";
import { snapshot } from "../../values/snapshot.js";

/** Something that leaves the actor when the writes before it are durable. */
export interface Output {
  release(): void;
  refuse(error: unknown): void;
}

/** What a turn needs of `OutputGate`. */
export interface TurnGate {
  readonly hasEnded: boolean;
  isOpen(): boolean;
  hold(output: Output, turn?: Turn): void;
  undo(turn: Turn): void;
  /** @internal */
  mark(turn: Turn): void;
  /** @internal */
  sealDraft(): void;
  /** @internal */
  handleOnce(turn: Turn, once: Once, method: string, run: () => unknown): unknown;
}

const NO_END: CallEnd = { succeed() {}, fail() {} };

/** One call or hook. Its writes are the draft until it ends, or until other work of the actor may have seen them. */
export class Turn<Gate extends TurnGate = TurnGate> implements CallEnd, Output, OutputScope {
  isOver: boolean;
  /** Whether it has read the storage after its actor had stopped. */
  isStale = false;
  readonly gate: Gate;
  readonly #end: CallEnd;
  /** The result, while it waits. */
  #held: unknown;
  #hasWritten = false;
  #hasCommitted = false;
  #onEarlyCommit: ((hasWritten: boolean) => void) | undefined;

  /** @param end undefined for the callback of a timer, which is no call */
  constructor(gate: Gate, end: CallEnd | undefined) {
    this.gate = gate;
    this.isOver = end === undefined;
    this.#end = end ?? NO_END;
  }

  /** @deprecated Always false. */
  get isDrafted(): boolean {
    return false;
  }

  /** @internal */
  readAfterEnd(): void {
    this.isStale = true;
  }

  /** @internal Whether a draft of the call was sealed while the call went on. */
  get hasCommitted(): boolean {
    return this.#hasCommitted;
  }

  /** @internal Whether the record has to say that the call has begun, before anything leaves the actor. */
  get needsMark(): boolean {
    return this.#onEarlyCommit !== undefined && !this.#hasCommitted;
  }

  /** @internal For a call that counts once. What the listener amends joins the early commit. */
  watchCommits(listener: ((hasWritten: boolean) => void) | undefined): void {
    this.#onEarlyCommit = listener;
  }

  /** @internal */
  wrote(): void {
    this.#hasWritten = true;
  }

  /** @internal The draft of this call is sealed. */
  sealed(): void {
    if (this.isOver) return;
    this.#onEarlyCommit?.(this.#hasWritten);
    this.#hasCommitted = true;
  }

  /** @internal */
  once(once: Once, method: string, run: () => unknown): unknown {
    return this.gate.handleOnce(this, once, method, run);
  }

  succeed(value: unknown): void {
    this.isOver = true;
    if (this.gate.isOpen()) {
      this.#end.succeed(value);
      return;
    }
    try {
      this.#held = snapshot(value);
    } catch (error) {
      // A getter of the result has thrown.
      this.fail(error);
      return;
    }
    this.gate.hold(this);
  }

  fail(thrown: unknown): void {
    this.isOver = true;
    this.gate.undo(this);
    const release = () => this.#end.fail(this.#hasCommitted ? committed(thrown) : thrown);
    this.gate.hold({ release, refuse: (error) => this.refuse(error) });
  }

  release(): void {
    const held = this.#held;
    // A timer of the call keeps its turn alive.
    this.#held = undefined;
    this.#end.succeed(held);
  }

  refuse(error: unknown): void {
    this.#end.fail(error);
  }

  send<Value, Result>(value: Value, act: (value: Value) => Promise<Result>): Promise<Result> {
    if (this.needsMark) this.gate.mark(this);
    // A timer or a connection that the actor has created may outlive it, and serve others.
    if (this.gate.isOpen() || (this.isOver && this.gate.hasEnded && !this.isStale))
      return inScope(undefined, act, value);
    const { promise, reject, resolve } = Promise.withResolvers<Result>();
    const held = snapshot(value);
    const context = inScope(undefined, () => new CallerContext());
    const refuse = (error: unknown) => {
      // The caller of the actor gets the error. A message that the actor does not await must not end the process.
      promise.catch(() => {});
      reject(error);
    };
    this.gate.hold({ release: () => resolve(context.runInAsyncScope(async () => await act(held))), refuse }, this);
    return promise;
  }
}
