import type { Timer } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import type { CellStorage } from "../calls/delivery.js";
import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import { cannotResume } from "../definition/stream-part.js";
import { Refusal } from "../errors/actor-error.js";
import type { CallerContext } from "../interception/call-context.js";
import type { OpenStream, OpenStreams, Streaming } from "./open-streams.js";
import { withSignal } from "./own-signal.js";
import { runningQuery } from "./query-run.js";
import { StreamProgress } from "./stream-progress.js";

/** Time that a generator has to end after its signal has aborted, in milliseconds. */
const END_MS = 2_000;

/** A value that a generator is producing, or has produced. */
export interface Step {
  readonly settled: Promise<void>;
  isSettled: boolean;
  /** Undefined after an error. */
  result: IteratorResult<unknown> | undefined;
  error: unknown;
}

export interface GeneratorRunContext {
  readonly node: Pick<ActorRuntimeContext, "clock" | "logger">;
  readonly streams: OpenStreams;
  readonly actor: Streaming & { readonly name: string; readonly storage?: CellStorage | undefined };
  readonly method: string;
  /** The `AsyncLocalStorage` context of the call that opened the stream. */
  readonly scope: CallerContext;
  /** The generator has thrown. @returns the error for the reader */
  readonly threw: (error: unknown) => unknown;
  /** Whether the node has stopped, so that nothing waits for the generator. */
  readonly isNodeStopped: () => boolean;
}

/** The generator of one stream, with its signal and its context. It counts as a stream of its actor until it has ended. */
export class GeneratorRun implements OpenStream {
  /** Resolves when the generator has ended, or its time to end is up. */
  readonly ended: Promise<void>;
  hasBegun = false;
  /** Whether the generator has returned before its signal aborted. */
  isComplete = false;
  /** The reader's error, if the actor has stopped before the generator ended. */
  interruption: Refusal | undefined;
  /** Undefined if the actor has no storage. */
  readonly progress: StreamProgress | undefined;
  readonly #scope: CallerContext;
  readonly #isQuery: boolean;
  readonly #generator: AsyncGenerator;
  readonly #context: GeneratorRunContext;
  readonly #controller = new AbortController();
  #onEnded: (() => void) | undefined;
  #deadline: Timer | undefined;

  constructor(generator: AsyncGenerator, context: GeneratorRunContext) {
    this.#generator = generator;
    this.#context = context;
    const { actor, method, scope } = context;
    this.progress = actor.storage && new StreamProgress(method, this.signal, actor.storage);
    this.#scope = this.progress?.extend(scope) ?? scope;
    const query = scope.runInAsyncScope(() => runningQuery(actor));
    query?.continueAsStream(this.signal);
    this.#isQuery = query !== undefined;
    this.ended = new Promise((resolve) => {
      this.#onEnded = resolve;
    });
    context.streams.add(context.actor, this);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  get isResumable(): boolean {
    return this.progress?.cursor !== undefined;
  }

  /** Lets the generator produce one value. */
  next(): Step {
    this.hasBegun = true;
    const settle = (result: Step["result"], error?: unknown) => {
      step.isSettled = true;
      step.result = result;
      step.error = error;
      if (result?.done === false || this.signal.aborted) return;
      this.isComplete = result !== undefined;
      this.#end();
    };
    const produced = this.#resume(() => this.#generator.next());
    const { storage } = this.#context.actor;
    const durable =
      storage &&
      produced.then(
        (result) => this.#pass(result, storage),
        async (error: unknown) => Promise.reject(await this.hold(error, storage)),
      );
    const settled = (durable ?? produced).then(settle, (error) =>
      settle(undefined, this.signal.aborted ? error : this.#context.threw(error)),
    );
    const step: Step = { settled, isSettled: false, result: undefined, error: undefined };
    return step;
  }

  /** Holds what the generator has produced until the writes before it are durable. */
  hold<Value>(value: Value, storage: CellStorage): Value | Promise<Value> {
    return storage.pass(value, this.#isQuery && this.isResumable);
  }

  interrupt(): void {
    if (this.#onEnded === undefined || this.interruption !== undefined) return;
    const { actor, method, streams } = this.#context;
    // A stream that has not begun is opened again, and an aborted stream has no reader.
    if (this.hasBegun && !this.signal.aborted && !this.isResumable) streams.countCut(method);
    const message = `${actor.name} has stopped or moved, which ended its stream ${method}. Open the stream again.`;
    this.interruption = new Refusal("ACTOR_STOPPED", message, { method });
    this.abort(this.interruption);
  }

  /** Aborts the signal, and runs the `finally` of the generator as soon as its current step has ended. */
  abort(reason: Refusal): void {
    if (this.#onEnded === undefined || this.signal.aborted) return;
    const { actor, isNodeStopped, method, node } = this.#context;
    if (!isNodeStopped()) this.#deadline = detached(() => node.clock.schedule(END_MS, () => this.#giveUp()));
    const returned = this.#resume(() => {
      this.#controller.abort(reason);
      return this.#generator.return(undefined);
    });
    const failed = (err: unknown) => {
      if (err !== reason) node.logger.error({ actor: actor.name, method, err }, "a stream failed while it ended");
    };
    void returned.catch(failed).then(() => this.#end());
  }

  #pass(
    result: IteratorResult<unknown>,
    storage: CellStorage,
  ): IteratorResult<unknown> | Promise<IteratorResult<unknown>> {
    if (result.done && this.progress?.isReplaying) throw cannotResume(this.#context.method);
    // The source holds the values of a resumable stream a part at a time. One value for each commit could not keep up.
    return this.isResumable && !result.done ? result : this.hold(result, storage);
  }

  #resume<T>(resume: () => T): T {
    return this.#scope.runInAsyncScope(withSignal<T>, undefined, this.#context.actor.name, this.signal, resume);
  }

  #giveUp(): void {
    const { actor, method, node } = this.#context;
    // If only the reader has gone, a long step delays nothing.
    if (this.interruption !== undefined) {
      const details = { actor: actor.name, method, afterMs: END_MS };
      node.logger.warn(details, "a stream did not end in time, and its actor stops. Make it use this.context.signal");
    }
    this.#end();
  }

  #end(): void {
    const { actor, streams } = this.#context;
    this.#deadline?.cancel();
    this.#onEnded?.();
    this.#onEnded = undefined;
    // `onStop` may follow, which runs in no context.
    detached(() => streams.delete(actor, this));
  }
}
