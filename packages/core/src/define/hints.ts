import { conflatingChannel } from "../runtime/conflating-channel.js";
import { onAbort } from "../runtime/detached.js";

/** With more changed records than this, a session reads all. */
const MAX_KEYS = 256;
/** Any client of a registry can send a hint, so a longer string is not kept. */
const MAX_KEY_LENGTH = 512;

/** Collects what the items of `changes` say, in bounded memory. */
export class Hints {
  /** Undefined if any record may have changed. */
  #keys: Set<string> | undefined = new Set();

  get isEmpty(): boolean {
    return this.#keys?.size === 0;
  }

  /** @param item a string is the key of a changed record. Anything else means that any record may have changed. */
  add(item?: unknown): void {
    if (typeof item === "string" && item.length <= MAX_KEY_LENGTH) this.#keys?.add(item);
    else this.#keys = undefined;
    if (this.#keys && this.#keys.size > MAX_KEYS) this.#keys = undefined;
  }

  /** Forgets the hints. Returns their keys, or undefined if any record may have changed. */
  take(): string[] | undefined {
    const keys = this.#keys && [...this.#keys];
    this.#keys = new Set();
    return keys;
  }
}

/** The result of {@link hintChannel}. After the end, all calls are ignored. */
export interface HintChannel extends AsyncIterable<string | undefined> {
  /** Reports a change of the record with this key. Without a key, any record may have changed. */
  push(key?: string): void;
  /** Throws at the consumer, after the pending hints. */
  fail(error: unknown): void;
  /** Ends the iteration, after the pending hints. */
  end(): void;
}

/**
 * For adapters whose client reports changes to a callback: push them into the channel, and return it from `changes`. It
 * loses no key if several arrive at once.
 *
 * @param onEnd called once when the signal aborts, or after `end` or `fail`
 */
export function hintChannel(signal: AbortSignal, onEnd: () => void): HintChannel {
  const hints = new Hints();
  let leave = () => {};
  const arrivals = conflatingChannel<void>(
    () => false,
    () => {
      leave();
      onEnd();
    },
  );
  leave = onAbort(signal, arrivals.close);
  return {
    push(key) {
      hints.add(key);
      arrivals.push();
    },
    fail: arrivals.fail,
    end: arrivals.end,
    async *[Symbol.asyncIterator]() {
      for await (const _ of arrivals) yield* hints.take() ?? [undefined];
    },
  };
}
