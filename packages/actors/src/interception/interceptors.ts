import type { AsyncLocalStorage } from "node:async_hooks";
import type { ActorCall } from "./call-channels.js";

/**
 * An interceptor surrounds the calls of a node. It can read and write the context of a call, choose the
 * `AsyncLocalStorage` context in which the call runs, measure the call, or refuse it.
 *
 * Each function of an interceptor calls `next` once. The promise of `next` settles when the call has ended. If the
 * function throws before it calls `next`, the call is refused, and the caller gets that error. After `next`, the
 * function cannot affect the call: the node ignores its result, and logs any error that it throws.
 */
export interface CallInterceptor {
  /** Name for the log and for errors. Default: the position in the settings. */
  readonly name?: string | undefined;
  /** Surrounds each call that this node makes, in the `AsyncLocalStorage` context of the caller. */
  call?(call: ActorCall, next: () => Promise<unknown>): unknown;
  /** Surrounds each call that an actor of this node handles. Until `next` is called, the actor is busy. */
  handle?(call: ActorCall, next: () => Promise<unknown>): unknown;
}

/**
 * Sends the string in an `AsyncLocalStorage` along with each call, such as a tenant, a user or the id of a request. The
 * method runs with its caller's string, and passes the string on with its own calls.
 *
 * @param name the name of the string in the context of a call. Use the same name on all nodes
 */
export function carry(name: string, storage: AsyncLocalStorage<string>): CallInterceptor {
  return {
    name: `carry(${name})`,
    call({ context }, next) {
      const text = storage.getStore();
      if (text !== undefined) context[name] = text;
      return next();
    },
    handle({ context }, next) {
      const text = context[name];
      return text === undefined ? next() : storage.run(text, next);
    },
  };
}
