/**
 * What a state of format 2 or 3 has besides values; see docs/reference/stored-form.md. All of it is replaced, never
 * changed.
 */
import type { Attempts, CallContext, Stored } from "../../kernel/index.js";

/** The part of a list that is in the actor's record. */
export interface ListHead {
  /** Begins the keys of the list's pages. A list that is deleted and begun again gets another one. */
  readonly generation: string;
  /** The positions of the first entry, of the first entry that is in the record, and of the next entry. */
  readonly start: number;
  readonly paged: number;
  readonly end: number;
  /** The pages from `firstPage` and before `nextPage` are durable. The first one has the position `swept` or later. */
  readonly firstPage: number;
  readonly nextPage: number;
  readonly swept: number;
  /** The entries of the next pages. Their boundaries are committed first, so each owner writes the same bytes. */
  readonly full: readonly Entries[];
  readonly tail: Entries;
  readonly tailBytes: number;
  /** Entries that count in place of those in the pages, until the pages have them. The latest last. */
  readonly replaced?: Replacements | undefined;
  /** The fields that a later release has added, as JSON without braces. */
  readonly unknownFields: string;
}

/** Consecutive entries of a list. */
export interface Entries {
  readonly length: number;
  /** The JSON of each entry, separated by commas. */
  readonly json: string;
}

/** A {@link ListHead} as the state has it. */
export interface StoredHead extends Omit<ListHead, "full" | "replaced" | "tail" | "unknownFields"> {
  readonly replaced?: readonly Replacement[] | undefined;
  readonly full: readonly (readonly Stored[])[];
  readonly tail: readonly Stored[];
}

export type Replacement = readonly [position: number, entry: Stored];

/** The first `length` entries of a log. Successive heads share the log, so that one more replacement copies nothing. */
export interface Replacements {
  readonly log: Replacement[];
  readonly length: number;
}

/** The pages from `from` and before `to`. */
export interface PageRange {
  readonly generation: string;
  readonly from: number;
  readonly to: number;
}

/** Receipts that expire together: the times of the first and the last one, and the ends of their two lists. */
export interface Period {
  readonly since: number;
  readonly lastAt: number;
  readonly receipts: number;
  readonly results: number;
}

export interface Send {
  readonly method: string;
  readonly args: Stored;
  readonly at: number;
  readonly context?: CallContext;
  /**
   * The attempts of its delivery, or of its compensation once it is rejected. `timedOutAt` is an instance of the
   * receiver.
   */
  readonly attempts?: (Attempts & { readonly timedOutAt?: string | undefined }) | undefined;
}

/** An entry of a backlog. In the backlog of a type, `key` is the end of the receiver's name. */
export interface WaitingSend extends Send {
  readonly key?: string;
}

/** The sends to one receiver. The first of the queue has the number `done + 1`. */
export interface Channel {
  readonly id: string;
  readonly done: number;
  readonly queue: readonly Send[];
}

export interface Rejection {
  readonly error: Stored;
  readonly isPartial: boolean;
  /** Set if the method has committed early, even without writes: it may have called another actor. */
  readonly hasCommitted?: true;
}

export interface RejectedSend extends Send, Rejection {
  readonly to: string;
  /** Set once `onSendFailed` has committed writes for it. */
  readonly isBegun?: true;
}

/** What a receiver knows of a channel: the number of its last send, and the rejections that the sender may not know. */
export interface Cursor {
  readonly last: number;
  readonly rejected: Readonly<Record<number, Rejection>>;
}

type Check = (value: unknown) => boolean;

const whole: Check = Number.isSafeInteger;
const text: Check = (value) => typeof value === "string";
const list: Check = Array.isArray;
const listOf =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check);
const fields =
  (checks: Record<string, Check>): Check =>
  (value) =>
    typeof value === "object" &&
    value !== null &&
    Object.entries(checks).every(([name, check]) => check(Reflect.get(value, name)));

export const isAttempts: Check = (value) =>
  value === undefined || fields({ failures: whole, interruptions: whole, nextAt: whole })(value);
const SEND = { method: text, args: list, at: whole, attempts: isAttempts };
export const isSend: Check = fields(SEND);
const POSITIONS = { start: whole, paged: whole, end: whole, firstPage: whole, nextPage: whole, swept: whole };
const replaced: Check = (value = []) => listOf(fields({ 0: whole }))(value);
const isHead = fields({ generation: text, replaced, ...POSITIONS, full: listOf(list), tail: list, tailBytes: whole });
const isComplete = ({ end, full, paged, tail }: StoredHead) => paged + full.flat().length + tail.length === end;

/** By section, whether a member has its form. */
export const FORMS = {
  lists: (value) => isHead(value) && isComplete(value as StoredHead),
  dead: fields({ generation: text, from: whole, to: whole }),
  periods: fields({ since: whole, lastAt: whole, receipts: whole, results: whole }),
  sends: fields({ id: text, done: whole, queue: listOf(isSend) }),
  rejected: fields({ ...SEND, to: text, error: list }),
  closing: text,
  received: fields({ last: whole, rejected: fields({}) }),
} satisfies Record<string, Check>;
