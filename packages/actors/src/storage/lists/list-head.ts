/** How the head of a list changes. */
import { entriesOf, NO_ENTRIES, parseEntries, replacementsOf, withEntry } from "../gate/list-json.js";
import type { ListHead, PageRange, Replacement } from "../gate/section-forms.js";
import { type Sized, sized } from "../gate/section-values.js";

/** A tail becomes a page at one of these sizes, so many entries in one commit get large pages. */
const PAGE = { bytes: 12 * 1024, entries: 64 };
/**
 * Each commit writes the tail again, so a commit closes a tail of this size. PostgreSQL compresses a row above 2 kB,
 * and moves it to another table. Small entries stay below that, and large entries still share a page.
 */
const LONG_TAIL = { bytes: 3_000, bytesTimesEntries: 16_000 };
/** The most pages that one fencing load reserves ahead of their entries. It is part of the stored form. */
const CLAIM_BLOCK = 16;
/** Entries pass through the record, which can hold this much of them besides one of the largest size. */
export const MAX_UNPAGED_BYTES: number = 8 * 1024 * 1024;
/** The lists of one actor share the bytes of a tail, down to this fraction for each. */
const SHARES = 8;
/** Pages without a live entry are deleted after this time, so that one sweep serves many trims. In milliseconds. */
export const SWEEP_MS = 10_000;

export function emptyList(generation: string, start = 0): ListHead {
  return {
    generation,
    start,
    paged: start,
    end: start,
    firstPage: 0,
    nextPage: 0,
    swept: start,
    full: [],
    tail: NO_ENTRIES,
    tailBytes: 0,
    replaced: undefined,
    unknownFields: "",
  };
}

export const NO_LIST: ListHead = emptyList("");

/** @param lists the number of lists that the actor has */
export function appended(list: ListHead, { bytes, json }: Omit<Sized, "stored">, lists: number): ListHead {
  const [end, tail, tailBytes] = [list.end + 1, withEntry(list.tail, json), list.tailBytes + bytes];
  const isFull = tail.length >= PAGE.entries || tailBytes * Math.min(Math.max(lists - 1, 1), SHARES) >= PAGE.bytes;
  const longer = { ...list, end, tail, tailBytes };
  return isFull ? closed(longer) : longer;
}

export function hasLongTail({ tail, tailBytes }: ListHead): boolean {
  return tailBytes >= LONG_TAIL.bytes || tailBytes * tail.length >= LONG_TAIL.bytesTimesEntries;
}

/** The tail becomes a full page. */
export function closed(list: ListHead): ListHead {
  return list.tail.length === 0 ? list : { ...list, full: [...list.full, list.tail], tail: NO_ENTRIES, tailBytes: 0 };
}

/** Replaces the entry at a position. Only the tail changes in place, because an owner may be writing the full pages. */
export function replacedAt(list: ListHead, position: number, { stored }: Sized): ListHead {
  const index = position - (list.end - list.tail.length);
  if (index < 0) {
    // Copy the log if another head has continued it, such as that of a call that has thrown.
    const { replaced } = list;
    const log = replaced !== undefined && replaced.log.length === replaced.length ? replaced.log : replacementsOf(list);
    return { ...list, replaced: { log, length: log.push([position, stored]) } };
  }
  const tail = parseEntries(list.tail).with(index, stored);
  return { ...list, tail: entriesOf(tail), tailBytes: sized(tail).bytes };
}

/** Removes replacements from the head, once they are durable in their pages. */
export function rewritten(list: ListHead, done: ReadonlySet<Replacement>): ListHead {
  const log = replacementsOf(list).filter((each) => !done.has(each));
  return { ...list, replaced: log.length > 0 ? { log, length: log.length } : undefined };
}

/** Drops the entries before a position. Full pages stay as they are, because an owner may be writing them. */
export function trimmed(list: ListHead, position: number): ListHead {
  const start = Math.max(list.start, position);
  if (list.full.length > 0 || start <= list.paged) return { ...list, start };
  const tail = parseEntries(list.tail).slice(start - list.paged);
  return { ...list, start, paged: start, tail: entriesOf(tail), tailBytes: sized(tail).bytes };
}

/** Removes the first full pages from the head, once they are durable. */
export function pagedOut(list: ListHead, pages: number): ListHead {
  const paged = list.full.slice(0, pages).reduce((sum, { length }) => sum + length, list.paged);
  return trimmed({ ...list, paged, nextPage: list.nextPage + pages, full: list.full.slice(pages) }, 0);
}

/**
 * The end of the pages that an owner may reserve with a fencing load when the list has so many. A short list has
 * smaller blocks.
 */
export function claimableUntil(pages: number): number {
  const block = pages <= 1 ? 1 : pages <= 4 ? 4 : CLAIM_BLOCK;
  return Math.ceil(pages / block) * block;
}

/** All pages that any owner may have created with a fencing load. Undefined if there are none. */
export function pagesOf({ firstPage, full, generation, nextPage }: ListHead): PageRange | undefined {
  const to = claimableUntil(nextPage + full.length);
  return firstPage < to ? { generation, from: firstPage, to } : undefined;
}

export const nameOfRange = ({ generation, to }: PageRange): string => `${generation}.${to}`;
