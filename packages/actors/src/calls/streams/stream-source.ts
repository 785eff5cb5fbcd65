import { Alarm, sleep } from "@rollcall/core";
import { isLiving, type UniqueNode } from "@rollcall/membership";
import { Refusal } from "../../actor-error.js";
import { DistributedActor } from "../../definition/distributed-actor.js";
import type { ActorServices } from "../../extensions/actor-services.js";
import type { TerminationListener } from "../../lifecycle/watches.js";
import { sizeOf } from "./size-of.js";
import { READ_MS, type StreamPart } from "./stream-part.js";

/** After this time without a reader, the generator ends, in milliseconds. */
const FORSAKEN_MS = 3 * READ_MS;

/** Number of promises after which a generator that does not wait for anything has yielded its next value. */
const READY_AFTER = 6;
/** Number of turns of the event loop for which a value waits for further ones, at most. */
const TURNS_OF_PART = 2;

/** A value that a generator is producing, or has produced. */
class Step {
  readonly settled: Promise<void>;
  isSettled = false;
  /** Undefined after an error. */
  result: IteratorResult<unknown> | undefined;
  error: unknown;

  constructor(next: Promise<IteratorResult<unknown>>) {
    this.settled = next.then(
      (result) => {
        this.isSettled = true;
        this.result = result;
      },
      (error: unknown) => {
        this.isSettled = true;
        this.error = error;
      },
    );
  }
}

/** What a stream depends on. */
export interface StreamOwner {
  readonly services: ActorServices;
  /** Those of the actor that produces the values. */
  readonly watchers: Set<TerminationListener>;
  /** The node that reads. Undefined if it is this one. */
  readonly reader: UniqueNode | undefined;
}

/** An actor that runs a generator as far as its reader asks for. One for each call of a method that is a generator. */
export class StreamSource extends DistributedActor.with("read", "end") {
  static readonly reentrant = true;
  readonly #generator: AsyncGenerator;
  readonly #owner: StreamOwner;
  readonly #forsaken: Alarm;
  /** The value that the generator is producing. */
  #next: Step | undefined;
  readonly #ending = new AbortController();

  readonly #ownerStopped = () => this.abort(new Refusal("ACTOR_STOPPED", "The actor of the stream has stopped."));
  readonly #unwatchReader: () => void;

  constructor(generator: AsyncGenerator, owner: StreamOwner) {
    super();
    const { reader, services, watchers } = owner;
    this.#generator = generator;
    this.#owner = owner;
    this.#forsaken = new Alarm(services.node.clock, () => void this.end());
    this.#expectReader();
    watchers.add(this.#ownerStopped);
    this.#unwatchReader = services.onChange((change) => {
      if (change.kind !== "membership" || change.member.node.id !== reader?.id || isLiving(change.member)) return;
      this.abort(new Refusal("NODE_DOWN", "The node that read the stream is gone."));
    });
  }

  override onStop(): void {
    this.#forsaken.stop();
    this.#owner.watchers.delete(this.#ownerStopped);
    this.#unwatchReader();
  }

  /** Returns the next values, as soon as there is one. @param credit their size, in bytes, after which to stop */
  async read(credit: number): Promise<StreamPart> {
    this.#expectReader();
    const values: unknown[] = [];
    const { turns } = this.#owner.services.node;
    let firstTurn = 0;
    for (let left = credit; left > 0; ) {
      if (!turns.tryStep()) await turns.step();
      // A generator that computes for long must not keep its first values from the reader.
      if (values.length > 0 && turns.turn - firstTurn > TURNS_OF_PART) break;
      this.#next ??= new Step(this.#generator.next());
      const step = this.#next;
      // What is ready now goes along.
      for (let ticks = 0; ticks < READY_AFTER && !step.isSettled; ticks++) await undefined;
      if (!step.isSettled && values.length === 0) await this.#wait(step);
      if (this.#ending.signal.aborted) throw this.#ending.signal.reason;
      if (!step.isSettled || (step.result === undefined && values.length > 0)) break;
      if (step.result === undefined) {
        void this.end();
        throw step.error;
      }
      this.#next = undefined;
      if (step.result.done) {
        void this.context.stop();
        return { values, isDone: true };
      }
      if (values.push(step.result.value) === 1) firstTurn = turns.turn;
      left -= sizeOf(step.result.value);
    }
    return { values, isDone: false };
  }

  /** Waits for the next value, but only so long that the reader does not take this node for dead. */
  async #wait({ settled }: Step): Promise<void> {
    const over = new AbortController();
    const signal = AbortSignal.any([over.signal, this.#ending.signal]);
    await Promise.race([settled, sleep(this.#owner.services.node.clock, READ_MS, signal)]);
    over.abort();
  }

  /** Runs the `finally` of the generator. */
  async end(): Promise<void> {
    this.abort(new Refusal("ACTOR_STOPPED", "The stream has ended."));
    await this.#generator.return(undefined).catch(() => {});
  }

  /** Ends the stream with an error: the actor that produces it has stopped, or the node of its reader is gone. */
  abort(reason: Refusal): void {
    if (this.#ending.signal.aborted) return;
    this.#ending.abort(reason);
    this.#forsaken.stop();
    void this.context.stop();
    void this.#generator.return(undefined).catch(() => {});
  }

  #expectReader(): void {
    this.#forsaken.ringAt(this.#owner.services.node.clock.now() + FORSAKEN_MS);
  }
}
