/**
 * Functions that compute the next head of a list after an append, a trim or a written page. The *head* is the part of a
 * list in the actor's record, and its *tail* has the newest entries, which belong to no page yet.
 */
import { entriesOf, NO_ENTRIES, parseEntries, replacementsOf, withEntry } from "../gate/list-json.js";
import type { ListHead, PageRange, Replacement } from "../gate/section-forms.js";
import { type Sized, sized } from "../gate/section-values.js";

/**
 * The size of a large page: at either limit, an append turns the newest entries of a list (its tail) into a page, which
 * then leaves the actor's record. As a rule, only many appends between two commits get this far, because each commit
 * already cuts off a tail that has reached the lower limits of `LONG_TAIL`.
 */
const PAGE = { bytes: 12 * 1024, entries: 64 };
/**
 * The size at which a commit turns the newest entries of a list (its tail) into a page, which is a record of its own.
 * Until then, each commit writes them again. Either limit is enough: the bytes of the tail, or those bytes times its
 * number of entries.
 *
 * The second limit cuts a tail of small entries before it has 2 kB, above which PostgreSQL compresses a row and moves
 * it to another table. Large entries reach the first limit instead, so several of them can still share a page.
 */
const LONG_TAIL = { bytes: 3_000, bytesTimesEntries: 16_000 };
/**
 * The most pages of a growing list that are reserved together, before their entries exist. Each page has to be loaded
 * before it is written, and doing that in blocks saves requests. The number is part of the stored form, because
 * deleting a list has to find all reserved pages.
 */
const CLAIM_BLOCK = 16;
/**
 * The most bytes of list entries that may wait in an actor's record to be written as pages. The record can hold one
 * entry of the largest size (`maxStorageBytes`) on top of that.
 */
export const MAX_UNPAGED_BYTES: number = 8 * 1024 * 1024;
/**
 * An actor with many lists gets smaller pages, so that the newest entries of all lists together keep its record small.
 * The byte limit of a page is divided by at most this number.
 */
const SHARES = 8;
/**
 * How long after a trim or a deletion the unused pages of a list are deleted, in milliseconds. The delay lets one
 * deletion serve many trims.
 */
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

/**
 * Returns the list with one more entry. If its newest entries (the tail) have reached the size of a page, they become a
 * full page, which is then moved out of the actor's record.
 *
 * @param lists the number of lists that the actor has. With more lists, pages are smaller
 */
export function appended(list: ListHead, { bytes, json }: Omit<Sized, "stored">, lists: number): ListHead {
  const [end, tail, tailBytes] = [list.end + 1, withEntry(list.tail, json), list.tailBytes + bytes];
  const isFull = tail.length >= PAGE.entries || tailBytes * Math.min(Math.max(lists - 1, 1), SHARES) >= PAGE.bytes;
  const longer = { ...list, end, tail, tailBytes };
  return isFull ? closed(longer) : longer;
}

export function hasLongTail({ tail, tailBytes }: ListHead): boolean {
  return tailBytes >= LONG_TAIL.bytes || tailBytes * tail.length >= LONG_TAIL.bytesTimesEntries;
}

/**
 * Returns the list with its newest entries (the tail) turned into a full page, which then waits in the actor's record
 * to be written as a record of its own.
 */
export function closed(list: ListHead): ListHead {
  return list.tail.length === 0 ? list : { ...list, full: [...list.full, list.tail], tail: NO_ENTRIES, tailBytes: 0 };
}

/**
 * Returns the list with the entry at a position replaced. Only the newest entries (the tail) change in place, because
 * an owner may be writing the full pages. An earlier entry is noted in `replaced` until its page is rewritten.
 */
export function replacedAt(list: ListHead, position: number, { stored }: Sized): ListHead {
  const index = position - (list.end - list.tail.length);
  if (index < 0) {
    // The versions of a list share their log of replacements. Copy the log if another version has appended to it, such
    // as that of a call that has thrown.
    const { replaced } = list;
    const log = replaced !== undefined && replaced.log.length === replaced.length ? replaced.log : replacementsOf(list);
    return { ...list, replaced: { log, length: log.push([position, stored]) } };
  }
  const tail = parseEntries(list.tail).with(index, stored);
  return { ...list, tail: entriesOf(tail), tailBytes: sized(tail).bytes };
}

/**
 * Returns the list without its notes of the replaced entries in `done`, once their pages have been rewritten in the
 * store.
 */
export function rewritten(list: ListHead, done: ReadonlySet<Replacement>): ListHead {
  const log = replacementsOf(list).filter((each) => !done.has(each));
  return { ...list, replaced: log.length > 0 ? { log, length: log.length } : undefined };
}

/**
 * Returns the list without the entries before a position. Only `start` changes while there are full pages, because an
 * owner may be writing those pages.
 */
export function trimmed(list: ListHead, position: number): ListHead {
  const start = Math.max(list.start, position);
  if (list.full.length > 0 || start <= list.paged) return { ...list, start };
  const tail = parseEntries(list.tail).slice(start - list.paged);
  return { ...list, start, paged: start, tail: entriesOf(tail), tailBytes: sized(tail).bytes };
}

/**
 * Removes the first full pages from the part of a list that is in the actor's record, once those pages are durable as
 * records of their own.
 */
export function pagedOut(list: ListHead, pages: number): ListHead {
  const paged = list.full.slice(0, pages).reduce((sum, { length }) => sum + length, list.paged);
  return trimmed({ ...list, paged, nextPage: list.nextPage + pages, full: list.full.slice(pages) }, 0);
}

/**
 * Returns the page number, exclusive, up to which an owner may reserve pages ahead when a list has `pages` pages. Pages
 * are reserved in blocks to save requests, and a short list has smaller blocks.
 */
export function claimableUntil(pages: number): number {
  const block = pages <= 1 ? 1 : pages <= 4 ? 4 : CLAIM_BLOCK;
  return Math.ceil(pages / block) * block;
}

/**
 * The range of all pages of a list that may exist in the store, including the empty pages that any owner may have
 * reserved ahead. These have to be deleted with the list. Undefined if there are none.
 */
export function pagesOf({ firstPage, full, generation, nextPage }: ListHead): PageRange | undefined {
  const to = claimableUntil(nextPage + full.length);
  return firstPage < to ? { generation, from: firstPage, to } : undefined;
}

export const nameOfRange = ({ generation, to }: PageRange): string => `${generation}.${to}`;
