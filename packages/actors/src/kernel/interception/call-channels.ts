import { type TracingChannel, tracingChannel } from "node:diagnostics_channel";
import type { CallContext } from "./call-context.js";

/**
 * A call to an actor, as the subscribers of the diagnostics channels see it.
 *
 * Each call publishes `start`, `end`, `asyncStart` and `asyncEnd`, in this order, also if the method returns no
 * promise. If the call fails, `error` comes before `asyncStart`. All five events have the same object. Nothing is
 * published while a channel has no subscribers.
 */
export interface ActorCall {
  /** Name of the system. */
  readonly system: string;
  /** This node, as `system@host:port#id`. */
  readonly node: string;
  /** The other node. The same as `node` if the actor runs on the node of the caller. */
  readonly peer: string;
  /**
   * Name of the actor.
   *
   * Interceptors run once for a call to a pool, before the pool chooses an actor. Until that choice, this field names
   * the pool, such as `$pool.pricers`, and `peer` is the caller's own node.
   */
  readonly actor: string;
  /**
   * Name of the actor's class. On the caller's node it is undefined if the reference was received from another node.
   */
  readonly actorClass: string | undefined;
  readonly method: string;
  /** Present if the call reads or ends an open stream: the method of the program that yields the values. */
  readonly stream?: { readonly actorClass: string; readonly method: string };
  /**
   * Texts that travel with the call. On the caller's node, interceptors and subscribers of `tracing:rollcall.call:start`
   * can add some. At most 64 texts, of 16,384 bytes with their names.
   */
  readonly context: CallContext;
  /** When the call began on this node, as `performance.now()`. */
  readonly startedAt: number;
  /** What the method returned. Present from `asyncStart` on, if the call succeeded. */
  readonly result?: unknown;
  /** What the call failed with. Present from `error` on. */
  readonly error?: unknown;
}

/** Both parameters are the same, because versions of `@types/node` differ in their order. */
type CallChannel = TracingChannel<ActorCall, ActorCall>;

/** `call`: calls that nodes of this process make. `handle`: calls that their actors handle. */
export const CHANNELS = Object.freeze({
  call: tracingChannel<ActorCall, ActorCall>("rollcall.call"),
  handle: tracingChannel<ActorCall, ActorCall>("rollcall.handle"),
});

/**
 * Runs an action and publishes its events. Unlike `tracePromise` of Node.js, it publishes `asyncStart` and `asyncEnd`
 * for every call, even if the method returns no promise, so that subscribers need only one of them.
 *
 * @returns what the action returns, or a promise of its result
 */
export function publish(channel: CallChannel, call: ActorCall, action: () => unknown): unknown {
  return channel.start.runStores(call, run, undefined, channel, call, action);
}

function run(channel: CallChannel, call: ActorCall, action: () => unknown): unknown {
  const settle = (outcome: Pick<ActorCall, "error" | "result">) => {
    Object.assign(call, outcome);
    if ("error" in outcome) channel.error.publish(call);
    channel.asyncStart.publish(call);
    channel.asyncEnd.publish(call);
  };
  let returned: unknown;
  try {
    returned = action();
  } catch (error) {
    channel.end.publish(call);
    settle({ error });
    throw error;
  }
  channel.end.publish(call);
  if (typeof (returned as PromiseLike<unknown> | undefined)?.then === "function") {
    return Promise.resolve(returned).then(
      (result) => {
        settle({ result });
        return result;
      },
      (error: unknown) => {
        settle({ error });
        throw error;
      },
    );
  }
  settle({ result: returned });
  return returned;
}
