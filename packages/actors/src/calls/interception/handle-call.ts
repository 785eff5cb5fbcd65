import type { UniqueNode } from "@rollcall/membership";
import { type Behaviour, invokeMethod, type MethodTable } from "../../definition/distributed-methods.js";
import type { CallContext } from "./call-context.js";
import type { Interception } from "./interception.js";

/** A call that an actor of this node has received. */
export interface ReceivedCall {
  readonly method: string;
  readonly args: readonly unknown[];
  /** Undefined if it is empty. */
  readonly context: CallContext | undefined;
}

/**
 * Calls the method of an actor, with everything that surrounds the calls that this node handles.
 *
 * @param peer the node that called
 * @param name the name of the actor
 * @throws as `invokeMethod`
 */
export function handleCall(
  handling: Interception,
  peer: UniqueNode,
  call: ReceivedCall,
  actor: Behaviour,
  table: MethodTable,
  name: string,
): unknown {
  const { args, method } = call;
  if (!handling.isActive) return adopt(invokeMethod(actor, table, method, args));
  const { context = {} } = call;
  const start = { peer, actor: name, actorClass: table.className, method, context };
  return handling.run(start, {}, () => invokeMethod(actor, table, method, args));
}

/**
 * Turns a thenable into a promise. A query builder starts its work in `then`, which has to run in the context of the
 * call. It may call back in the context of another request, which the next call of the actor must not inherit.
 */
export function adopt(result: unknown): unknown {
  if (result instanceof Promise) return result;
  return typeof (result as PromiseLike<unknown> | undefined)?.then === "function" ? Promise.resolve(result) : result;
}
