import { AsyncLocalStorage, AsyncResource } from "node:async_hooks";
import { describeValue } from "@rollcall/core/internal";
import { ActorError } from "../errors/actor-error.js";
import { badInput, invalidInput } from "../errors/bad-input.js";

/** Texts that travel with a call, by name. */
export type CallContext = Record<string, string>;

/** Maximum number of texts in the context of a call. */
export const MAX_CONTEXT_TEXTS = 64;
/** Maximum size of the texts and their names, in bytes. Has room for the 8,192 bytes of W3C's baggage. */
const MAX_CONTEXT_BYTES = 16_384;

/**
 * @param maxMessageBytes a lower limit than {@link MAX_CONTEXT_BYTES}, for nodes that accept only small frames
 * @throws ActorError `TOO_LARGE` or `INVALID_OPTION` if the context cannot be sent
 */
export function checkContext(context: CallContext, maxMessageBytes: number): void {
  const names = Object.keys(context);
  let units = 0;
  // A text with a lone surrogate also travels as UTF-16, for which the frame needs room.
  let repeatedBytes = 0;
  for (const name of names) {
    const text: unknown = context[name];
    if (typeof text !== "string") {
      throw new ActorError("INVALID_OPTION", `context.${name} is ${describeValue(text)}; it has to be a string.`);
    }
    if (name === "__proto__" || !name.isWellFormed()) {
      throw invalidInput(`${describeValue(name)} cannot be a name in the context of a call. Choose another one.`);
    }
    units += name.length + text.length;
    if (!text.isWellFormed()) repeatedBytes += 2 * text.length;
  }
  if (names.length > MAX_CONTEXT_TEXTS) {
    const message = `The context has ${names.length} texts; the context of a call can have ${MAX_CONTEXT_TEXTS}.`;
    throw new ActorError("TOO_LARGE", message);
  }
  const limit = Math.min(MAX_CONTEXT_BYTES, Math.max(0, maxMessageBytes - repeatedBytes));
  // Each unit of a text takes at most three bytes.
  if (units * 3 <= limit) return;
  const bytes = Buffer.byteLength(Object.entries(context).flat().join(""));
  if (bytes <= limit) return;
  throw badInput(
    new ActorError("TOO_LARGE", `The context has ${bytes} bytes; the context of a call can have ${limit}.`),
  );
}

/** The id of the call whose method runs. Only the id, because timers and sockets keep their context after the call. */
export class RunningCall extends AsyncLocalStorage<string> {}

/** Without the destroy hook, which costs time for each call and which no program needs here. */
const ASYNC_OPTIONS = { requireManualDestroy: true };

/** Keeps the `AsyncLocalStorage` context of its creation. `runInAsyncScope` runs a function in it. */
export class CallerContext extends AsyncResource {
  constructor() {
    super("ROLLCALL_CALL", ASYNC_OPTIONS);
  }
}
