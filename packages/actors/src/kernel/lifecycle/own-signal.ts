/**
 * Streams, and the calls of a reentrant actor, run beside other calls. So only the asynchronous context tells whose
 * `context.signal` the running code wants.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import type { Delivery } from "../calls/delivery.js";

/** A connection that a method opens keeps this object for as long as it lives. So it must not lead to the actor. */
interface SignalSource {
  /** The name of the actor. */
  readonly actor: string;
  /** The stream or the call. Undefined when the call has ended. */
  owner: { readonly signal?: AbortSignal } | undefined;
}

const sources = new AsyncLocalStorage<SignalSource>();

/** Undefined unless the running code was started by a stream or a reentrant call of this actor. */
export function signalSourceOf(actor: string): Readonly<SignalSource> | undefined {
  const source = sources.getStore();
  return source?.actor === actor ? source : undefined;
}

/** Gives the signal of a stream to `resume`, and to all that it starts. */
export function withSignal<T>(actor: string, signal: AbortSignal, resume: () => T): T {
  return sources.run({ actor, owner: { signal } }, resume);
}

/** Gives the signal of a call to its method, and to all that the method starts, until the call ends. */
export function bindSignal(actor: string, call: Delivery): void {
  const { follower } = call;
  const source: SignalSource = { actor, owner: call };
  call.follower = {
    enter() {
      follower?.enter();
      sources.enterWith(source);
    },
    end() {
      follower?.end();
      source.owner = undefined;
    },
  };
}
