/** What the error of a timeout says about the calls between actors that led to it. */
import { ActorError, committed, hasCommitted, isActorError, Refusal } from "../errors/actor-error.js";
import { titleOf } from "../errors/actor-title.js";

/** Calls, of which each waits for the next. In a deadlock, the last call repeats an earlier one. */
export type Chain = readonly (readonly [id: string, title: string])[];

const DEADLOCK = "These calls wait for each other:";
const NESTED = "The timeout is that of the last call in this chain:";
const OWN_TIMEOUT = "A call does not inherit the timeout of an outer call.";
/** A shard that has paused for good lets in no call of a node that stays. See docs/internals/sharding.md. */
const CALL_BACK =
  "If the call back goes to a singleton or an entity whose node is leaving, it may wait for that actor's move, which waits for the first call. Then no timeout is long enough: pass the data as an argument instead of calling back.";
/** A longer message gets no further calls, in characters. */
const MAX_MESSAGE = 4_000;

export function linkTitle(actor: string, method: string): string {
  return `${titleOf(actor)}.${method}()`;
}

function isDeadlock(chain: Chain): boolean {
  return new Set(chain.map(([id]) => id)).size < chain.length;
}

/** Whether the last of these calls goes to the actor of an earlier one. */
function callsBack(titles: readonly string[]): boolean {
  const actors = titles.map((title) => title.slice(0, title.lastIndexOf(".")));
  return actors.indexOf(actors.at(-1) as string) < actors.length - 1;
}

export function describeChain(chain: Chain): string {
  const titles = chain.map(([, title]) => title);
  const calls = titles.join(" → ");
  if (!isDeadlock(chain)) {
    const hooks =
      "If its actor calls back from onStart, onActivate or onAlarm, that is a deadlock: do not await the call there";
    const causes = callsBack(titles) ? `${hooks}. ${CALL_BACK}` : `${hooks}.`;
    return `Each of these calls waits for the next: ${calls}. Find out why the last call is slow. ${causes} Otherwise give each call a longer timeoutMs.`;
  }
  const safe =
    "If one of the calls only reads, make its method a query. Between actors with a store, make it a send: this.context.storage.send(reference)";
  const others =
    "Or pass the data as an argument instead of calling back, do not await one of the calls, or make the actor that is called back reentrant";
  return `${DEADLOCK} ${calls}. An actor handles one call at a time. ${safe}. ${others}.`;
}

/**
 * If a method passes on the timeout of a call that it made, returns a copy of the error that names the method too. The
 * chain is part of the message, so that each log of the error shows it.
 */
export function withOuterCall(thrown: unknown, actor: string, method: string): unknown {
  if (!isActorError(thrown)) return thrown;
  const message = extended(thrown, linkTitle(actor, method));
  if (message === thrown.message) return thrown;
  const error = new ActorError(thrown.code, message, thrown);
  error.stack = String(thrown.stack).replace(thrown.message, () => message);
  return hasCommitted(thrown) ? committed(error) : error;
}

function extended(error: ActorError, outer: string): string {
  const { actor, code, message, method } = error;
  if (error instanceof Refusal || message.length > MAX_MESSAGE || message.includes(DEADLOCK)) return message;
  if (message.includes(NESTED)) return withCallBack(message.replace(NESTED, () => `${NESTED} ${outer} →`));
  if (code !== "TIMED_OUT" || actor === undefined || method === undefined) return message;
  const inner = linkTitle(actor.slice(actor.lastIndexOf("/") + 1), method);
  const remedy = `If it needs more time, use withOptions(reference, { timeoutMs }) in ${outer}, or raise settings.actors.callTimeoutMs`;
  return withCallBack(`${message} ${NESTED} ${outer} → ${inner}. ${OWN_TIMEOUT} ${remedy}.`);
}

/** Adds {@link CALL_BACK} to the message of a nested timeout, once its chain shows a call back. */
function withCallBack(message: string): string {
  const calls = message.slice(message.indexOf(NESTED) + NESTED.length, message.indexOf(`. ${OWN_TIMEOUT}`));
  if (message.includes(CALL_BACK) || !callsBack(calls.trim().split(" → "))) return message;
  return message.replace(OWN_TIMEOUT, `${CALL_BACK} ${OWN_TIMEOUT}`);
}
