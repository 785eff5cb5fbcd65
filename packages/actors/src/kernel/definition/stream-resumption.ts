import type { Clock } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { backoffMs } from "@rollcall/core/internal";
import { type ActorErrorCode, isActorError, isPassedOn } from "../errors/actor-error.js";
import { cannotResume, type ListCursor, type StreamPart } from "./stream-part.js";

/** The pauses between failed attempts, in milliseconds. */
const PAUSE = { firstMs: 100, longestMs: 2_000 };

const TEMPORARY: ReadonlySet<ActorErrorCode> = new Set([
  "ACTOR_STOPPED",
  "CONGESTED",
  "MAILBOX_FULL",
  "NODE_DOWN",
  "NOT_CONFIRMED",
  "STORE_UNAVAILABLE",
  "TIMED_OUT",
  "TOO_MANY_CALLS",
]);

/** Decides whether, when and where a reader opens a stream again. Only a stream that follows a list has a cursor. */
export class StreamResumption {
  cursor: ListCursor | null = null;
  readonly #target: { readonly id: { readonly name: string } };
  readonly #method: string;
  #clock: Clock | undefined;
  #failures = 0;
  #partsSinceFailure = 0;
  #pause: AbortController | undefined;

  constructor(target: { readonly id: { readonly name: string } }, method: string) {
    this.#target = target;
    this.#method = method;
  }

  /** @throws ActorError `INVALID_ACTOR` if the method has ignored the cursor, because it did not reach `followList` */
  received({ cursor }: StreamPart, clock: Clock | undefined): void {
    if (cursor === undefined && this.cursor !== null) throw cannotResume(this.#method);
    // The first part proves nothing: it can arrive although the store refuses the next page.
    if (++this.#partsSinceFailure > 1) this.#failures = 0;
    this.cursor = cursor ?? null;
    this.#clock = clock;
  }

  /** @param wasOpen false for an error of the call that opens the stream */
  survives(error: unknown, wasOpen: boolean): boolean {
    if (this.cursor === null || !isActorError(error) || isPassedOn(error)) return false;
    // A reference waits for the next owner by itself. So it fails with these codes only if its own node has stopped.
    if (error.code === "SHUT_DOWN" || error.code === "UNKNOWN_ACTOR") return wasOpen;
    // The reader may be an actor that can send nothing any more, because its own commit has failed.
    if (error.code === "NOT_CONFIRMED" && !wasOpen) return error.actor?.endsWith(this.#target.id.name) !== false;
    return TEMPORARY.has(error.code);
  }

  /** Waits until the next attempt is due, the signal aborts or {@link cancel} is called. */
  async pause(signal: AbortSignal | undefined): Promise<void> {
    const failures = this.#failures++;
    this.#partsSinceFailure = 0;
    if (failures === 0 || this.#clock === undefined) return;
    this.#pause = new AbortController();
    const ended = AbortSignal.any(signal ? [signal, this.#pause.signal] : [this.#pause.signal]);
    await sleep(this.#clock, backoffMs(failures - 1, PAUSE.firstMs, PAUSE.longestMs), ended);
  }

  cancel(): void {
    this.#pause?.abort();
  }
}
