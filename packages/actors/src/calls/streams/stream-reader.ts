import type { Clock } from "@rollcall/core";
import type { TurnScheduler } from "@rollcall/membership";
import { isActorError } from "../../actor-error.js";
import { READ_MS, type StreamPart } from "./stream-part.js";

/** Size of the values that are requested at once, in bytes. As many again can wait for the reader. */
const CREDIT_BYTES = 128 * 1024;
/** Time limit for the answer to one request, in milliseconds. */
const REQUEST_MS = 2 * READ_MS;

/** Codes that mean that the source did not handle a request. */
const NOT_HANDLED: ReadonlySet<string> = new Set(["UNKNOWN_ACTOR", "SHUT_DOWN"]);
/** How often a stream is opened again whose generator has not begun. */
const MAX_REOPENINGS = 3;

/** The time of the node that calls. */
export interface CallerTime {
  readonly clock: Clock;
  readonly turns: TurnScheduler;
}

/** The actor that runs the generator. */
export interface CallSource {
  readonly id: object;
  readonly time?: CallerTime;
  call(
    method: "read" | "end",
    args: readonly unknown[],
    options: { readonly timeoutMs: number; readonly signal: AbortSignal | undefined } | undefined,
  ): Promise<unknown>;
}

export interface ReadOptions {
  readonly signal?: AbortSignal | undefined;
}

/** Reads what a generator on another node yields. Opens the stream with the first `next`. */
export class StreamReader implements AsyncIterableIterator<unknown, undefined> {
  readonly #open: () => Promise<CallSource>;
  readonly #options: ReadOptions | undefined;
  #source: Promise<CallSource> | undefined;
  /** Values that have arrived, in order, and the position of the next one. */
  #values: readonly unknown[] = [];
  #at = 0;
  #isDone = false;
  /** The request for the next values. It begins when the reader starts on the previous ones. */
  #requested: Promise<StreamPart> | undefined;
  /** The source, once it is open, and when it was last called: infinite after its last answer. */
  #opened: CallSource | undefined;
  #calledAt = 0;
  /** Reads wait for each other, because a program may call `next` without waiting for the last one. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(open: () => Promise<CallSource>, options: ReadOptions | undefined) {
    this.#open = open;
    this.#options = options;
  }

  next(): Promise<IteratorResult<unknown, undefined>> {
    const next = this.#turn.then(() => this.#next());
    this.#turn = next.catch(() => {});
    return next;
  }

  async return(): Promise<IteratorResult<unknown, undefined>> {
    this.#values = [];
    const source = this.#source;
    if (!this.#isDone && source !== undefined) await this.#end(source);
    this.#isDone = true;
    return { done: true, value: undefined };
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #next(): Promise<IteratorResult<unknown, undefined>> {
    const signal = this.#options?.signal;
    const source = this.#opened;
    if (source?.time !== undefined) {
      const { clock, turns } = source.time;
      if (!turns.tryStep()) await turns.step();
      // The values that have arrived can last a slow reader for longer than the source waits for a request.
      if (!this.#isDone && clock.now() - this.#calledAt > READ_MS) void this.#request(source, 0);
    }
    while (this.#at >= this.#values.length) {
      if (this.#isDone) return { done: true, value: undefined };
      try {
        signal?.throwIfAborted();
        this.#requested ??= this.#source === undefined ? this.#begin() : this.#request(await this.#source);
        const { isDone, values } = await this.#requested;
        this.#requested = undefined;
        this.#values = values;
        this.#at = 0;
        this.#isDone = isDone;
        if (!isDone && values.length > 0) this.#requested = this.#request(this.#opened as CallSource);
      } catch (error) {
        this.#isDone = true;
        if (signal?.aborted && this.#source !== undefined) void this.#end(this.#source);
        throw error;
      }
    }
    return { done: false, value: this.#values[this.#at++] };
  }

  /**
   * Opens the stream, and requests its first values. A singleton or an entity can move between the two. The generator
   * has not begun then, so the next instance can run it.
   */
  async #begin(): Promise<StreamPart> {
    for (let reopenings = 0; ; reopenings++) {
      this.#source = this.#open();
      const source = await this.#source;
      try {
        return await this.#request(source);
      } catch (error) {
        // A generator on this node can throw the same codes, for other actors that it calls.
        const isUnhandled = isActorError(error) && NOT_HANDLED.has(error.code) && error.actor === String(source.id);
        if (!isUnhandled || this.#isDone || reopenings === MAX_REOPENINGS) throw error;
      }
    }
  }

  #request(source: CallSource, credit = CREDIT_BYTES): Promise<StreamPart> {
    this.#opened = source;
    this.#calledAt = source.time?.clock.now() ?? 0;
    const signal = this.#options?.signal;
    const requested = source.call("read", [credit], { timeoutMs: REQUEST_MS, signal }) as Promise<StreamPart>;
    // The reader gets the error when it asks for the values.
    void requested
      .catch(() => ({ isDone: true }))
      .then(({ isDone }) => {
        if (isDone) this.#calledAt = Number.POSITIVE_INFINITY;
      });
    return requested;
  }

  async #end(source: Promise<CallSource>): Promise<void> {
    try {
      await (await source).call("end", [], undefined);
    } catch {
      // The generator has ended, or its node is gone.
    }
  }
}
