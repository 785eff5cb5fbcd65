/**
 * The body of a request, which can go to another instance only while it is unread. undici reads it when it has a
 * connection, but an interceptor of the agent can read it earlier, as for a signature.
 */
export class RequestBody {
  /** What to dispatch. An iterator does not show whether it was read, so it is wrapped. */
  readonly value: unknown;
  #isIterated = false;

  constructor(given: unknown) {
    this.value = given;
    if (typeof given !== "object" || given === null || "pipe" in given || "getReader" in given) return;
    const isOneShot = "next" in given && Symbol.iterator in given;
    const kind = Symbol.asyncIterator in given ? Symbol.asyncIterator : isOneShot ? Symbol.iterator : undefined;
    if (kind === undefined) return;
    const iterate = (): unknown => {
      this.#isIterated = true;
      return Reflect.get(given, kind).call(given);
    };
    this.value = { [kind]: iterate };
  }

  get isUnread(): boolean {
    const body = Object(this.value);
    // undici lets an empty stream flow to its end, such as the GET that a gateway passes on.
    if (body.readableEnded && !body.readableDidRead) return true;
    // A reader that waits for the first chunk would take it from the next attempt.
    const hasReader = body.locked || body.readableFlowing || body.listenerCount?.("readable") > 0;
    if (this.#isIterated || hasReader || body.destroyed) return false;
    return !process.getBuiltinModule("node:stream").Readable.isDisturbed(body);
  }

  /** The error of a stream, as when the client of a proxy has left. */
  get error(): unknown {
    return Object(this.value).errored;
  }
}
