/** How the head of a list changes. */
import type { ListHead, PageRange, Replacement } from "../gate/section-forms.js";
import { type Sized, sized } from "../gate/section-values.js";

/** A tail becomes a page at one of these sizes. Each commit writes the tail, and each page takes two requests. */
const PAGE = { bytes: 12 * 1024, entries: 64 };
/** The lists of one actor share the bytes of a tail, down to this fraction for each. */
const SHARES = 8;
/** Pages without a live entry are deleted after this time, so that one sweep serves many trims. In milliseconds. */
export const SWEEP_MS = 10_000;

export function emptyList(generation: string): ListHead {
  return {
    generation,
    start: 0,
    paged: 0,
    end: 0,
    firstPage: 0,
    nextPage: 0,
    swept: 0,
    full: [],
    tail: [],
    tailBytes: 0,
  };
}

/** @param lists the number of lists that the actor has */
export function appended(list: ListHead, { bytes, stored }: Sized, lists: number): ListHead {
  const [end, tail, tailBytes] = [list.end + 1, [...list.tail, stored], list.tailBytes + bytes];
  const isFull = tail.length >= PAGE.entries || tailBytes * Math.min(Math.max(lists - 1, 1), SHARES) >= PAGE.bytes;
  return isFull
    ? { ...list, end, full: [...list.full, tail], tail: [], tailBytes: 0 }
    : { ...list, end, tail, tailBytes };
}

/** Only the tail changes in place, because an owner may be writing the full pages. */
export function replacedAt(list: ListHead, position: number, { stored }: Sized): ListHead {
  const index = position - (list.end - list.tail.length);
  if (index < 0) return { ...list, replaced: (list.replaced ?? []).concat([[position, stored]]) };
  const tail = list.tail.with(index, stored);
  return { ...list, tail, tailBytes: sized(tail).bytes };
}

/** These replacements are durable in their pages, and leave the record. */
export function rewritten(list: ListHead, done: ReadonlySet<Replacement>): ListHead {
  const rest = list.replaced?.filter((each) => !done.has(each));
  return { ...list, replaced: rest?.length ? rest : undefined };
}

/** Full pages stay as they are, because an owner may be writing them. */
export function trimmed(list: ListHead, position: number): ListHead {
  const start = Math.max(list.start, position);
  if (list.full.length > 0 || start <= list.paged) return { ...list, start };
  const tail = list.tail.slice(start - list.paged);
  return { ...list, start, paged: start, tail, tailBytes: sized(tail).bytes };
}

/** The first full pages are durable, and leave the record. */
export function pagedOut(list: ListHead, pages: number): ListHead {
  const paged = list.full.slice(0, pages).reduce((sum, { length }) => sum + length, list.paged);
  return trimmed({ ...list, paged, nextPage: list.nextPage + pages, full: list.full.slice(pages) }, 0);
}

/** All pages that any owner may have written. Undefined if there are none. */
export function pagesOf({ firstPage, full, generation, nextPage }: ListHead): PageRange | undefined {
  const to = nextPage + full.length;
  return firstPage < to ? { generation, from: firstPage, to } : undefined;
}

export const nameOfRange = ({ generation, to }: PageRange): string => `${generation}.${to}`;
