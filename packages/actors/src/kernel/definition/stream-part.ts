import { Refusal } from "../errors/actor-error.js";

/** How long a reader waits for the next value in one request, in milliseconds. */
export const READ_MS = 20_000;

/** Where a stream that follows a list resumes. */
export interface ListCursor {
  /** Tells the list from a later one of the same name. Empty while the list does not exist. */
  readonly generation: string;
  /** The first entry that the generator is not done with. */
  readonly position: number;
  /** Number of values that the reader has of that entry. */
  readonly taken: number;
}

/** Values of a stream. */
export interface StreamPart {
  readonly values: readonly unknown[];
  readonly isDone: boolean;
  /** The place after these values, if the stream follows a list and its reader can resume. */
  readonly cursor?: ListCursor;
}

/**
 * The response to the request that a reader keeps open for the whole stream. It arrives when the generator has ended,
 * so a leaving node does not have to wait for a slow reader.
 */
export interface LastPart extends StreamPart {
  /** Number of values in all other parts. */
  readonly after: number;
  /** The message of the reader's error, if the actor has stopped. */
  readonly stopped?: string | undefined;
}

export function cannotResume(method: string): Refusal {
  const why = "the method did not reach followList when it ran again. Entries may be missing, so open a new stream";
  return new Refusal("INVALID_ACTOR", `The stream ${method} cannot resume: ${why}.`);
}

/** Whether a method has returned a generator. */
export function isGenerator(value: unknown): value is AsyncGenerator {
  if (typeof value !== "object" || value === null || !(Symbol.asyncIterator in value)) return false;
  return typeof (value as Partial<AsyncGenerator>).next === "function";
}
