import type { UniqueNode } from "@rollcall/membership";
import { isActorError, Refusal } from "../actor-error.js";
import type { Behaviour, MethodTable } from "../definition/distributed-methods.js";
import type { Delivery } from "../lifecycle/actor-cell.js";
import type { Outgoing } from "../wire/outgoing.js";
import type { WireTypes } from "../wire/wire-types.js";
import type { Backpressure } from "./backpressure.js";
import { toFailure, toRemoteError, unsentResult } from "./call-errors.js";
import { CallSignals } from "./call-signals.js";
import type { CallContext } from "./interception/call-context.js";
import { handleCall } from "./interception/handle-call.js";
import type { Interception } from "./interception/interception.js";

/** Approximate memory use of a call without its arguments. */
const CALL_BYTES = 256;

/** A call from another node to an actor of this node. */
export class RemoteCall implements Delivery {
  readonly method: string;
  readonly args: readonly unknown[];
  readonly context: CallContext | undefined;
  readonly bytes: number;
  readonly #answers: Answers;
  readonly #number: number;

  /** @param bytes size of the arguments and the context */
  constructor(
    answers: Answers,
    number: number,
    method: string,
    args: readonly unknown[],
    bytes: number,
    context: CallContext | undefined,
  ) {
    this.method = method;
    this.bytes = CALL_BYTES + bytes;
    this.#answers = answers;
    this.#number = number;
    this.args = args;
    this.context = context;
  }

  invoke(actor: Behaviour, table: MethodTable, name: string): unknown {
    const { handling, peer } = this.#answers;
    return handleCall(handling, peer, this, actor, table, name);
  }

  get signal(): AbortSignal {
    return this.#answers.signals.of(this.#number);
  }

  get from(): UniqueNode {
    return this.#answers.peer;
  }

  get mustWait(): boolean {
    return this.#answers.backpressure.mustWait;
  }

  wait(start: () => void): void {
    this.#answers.backpressure.delay(start);
  }

  succeed(value: unknown): void {
    this.#answers.signals.end(this.#number);
    this.#answers.succeed(this.#number, this.method, value);
  }

  fail(thrown: unknown): void {
    this.#answers.signals.end(this.#number);
    this.#answers.fail(this.#number, thrown);
  }
}

export interface AnswersOptions {
  /** The node that calls. */
  readonly peer: UniqueNode;
  readonly handling: Interception;
  readonly outgoing: Outgoing;
  readonly backpressure: Backpressure;
  readonly types: WireTypes;
  readonly exposeStacks: boolean;
}

/** Answers to the calls of one other node. */
export class Answers {
  readonly peer: UniqueNode;
  readonly handling: Interception;
  readonly backpressure: Backpressure;
  readonly signals = new CallSignals();
  readonly #outgoing: Outgoing;
  readonly #types: WireTypes;
  readonly #exposeStacks: boolean;
  /** Calls whose answers did not fit into the send buffer. */
  #late: number[] = [];

  constructor({ backpressure, exposeStacks, handling, outgoing, peer, types }: AnswersOptions) {
    this.peer = peer;
    this.handling = handling;
    this.backpressure = backpressure;
    this.#outgoing = outgoing;
    this.#types = types;
    this.#exposeStacks = exposeStacks;
  }

  succeed(number: number, method: string, value: unknown): void {
    try {
      this.#outgoing.result(number, value);
    } catch (error) {
      // CONGESTED would tell the caller that the call was not sent.
      if (isActorError(error) && error.code === "CONGESTED") this.#late.push(number);
      else this.fail(number, unsentResult(error, method));
    }
  }

  fail(number: number, thrown: unknown): void {
    this.#outgoing.attempt(() => {
      try {
        this.#outgoing.failure(number, toFailure(thrown, this.#types, this.#exposeStacks));
      } catch (error) {
        if (isActorError(error) && error.code === "CONGESTED") this.#late.push(number);
        // The error is of a registered class but contains something that cannot be sent, or it is too large.
        else this.#outgoing.failure(number, toRemoteError(thrown, false));
      }
    });
  }

  /** There may be room again for answers that did not fit. Their callers get an error. */
  failLate(): void {
    const advice = "Make fewer calls with large results at a time, or raise settings.association.maxUnsentBytes.";
    const message = `The actor handled the call, but its node had no room to send the answer. ${advice}`;
    for (const number of this.#late.splice(0)) this.fail(number, new Refusal("TIMED_OUT", message));
  }
}
