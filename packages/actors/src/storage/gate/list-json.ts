/**
 * Converts the head of a list (the part that is in the actor's record) to and from JSON. Each commit writes the entries
 * of the head again, so they stay JSON in memory, too.
 */
import type { Stored } from "../../kernel/index.js";
import type { Entries, ListHead, Replacement, StoredHead } from "./section-forms.js";

export const NO_ENTRIES: Entries = { length: 0, json: "" };

export function entriesOf(entries: readonly Stored[]): Entries {
  return entries.length === 0 ? NO_ENTRIES : { length: entries.length, json: JSON.stringify(entries).slice(1, -1) };
}

export function withEntry({ json, length }: Entries, entry: string): Entries {
  // `join` makes one flat string. With `+`, V8 would keep a tree of the entries, and walk it in each commit.
  return { length: length + 1, json: length === 0 ? entry : [json, entry].join() };
}

export const parseEntries = ({ json }: Entries): Stored[] => JSON.parse(`[${json}]`);

export const replacementsOf = ({ replaced }: ListHead): Replacement[] => replaced?.log.slice(0, replaced.length) ?? [];

export function readHead(stored: StoredHead): ListHead {
  const { end, firstPage, full, generation, nextPage, paged, replaced, start, swept, tail, tailBytes, ...unknown } =
    stored;
  return {
    generation,
    start,
    paged,
    end,
    firstPage,
    nextPage,
    swept,
    full: full.map(entriesOf),
    tail: entriesOf(tail),
    tailBytes,
    replaced: replaced && { log: [...replaced], length: replaced.length },
    unknownFields: JSON.stringify(unknown).slice(1, -1),
  };
}

export function formatHead(list: ListHead): string {
  const { end, firstPage, full, generation, nextPage, paged, replaced, start, swept, tail, tailBytes } = list;
  let pages = "";
  for (const { json } of full) pages += `${pages && ","}[${json}]`;
  let json = `{"generation":${JSON.stringify(generation)},"start":${start},"paged":${paged},"end":${end}`;
  json += `,"firstPage":${firstPage},"nextPage":${nextPage},"swept":${swept}`;
  json += `,"full":[${pages}],"tail":[${tail.json}],"tailBytes":${tailBytes}`;
  if (replaced !== undefined) json += `,"replaced":${JSON.stringify(replacementsOf(list))}`;
  return list.unknownFields === "" ? `${json}}` : `${json},${list.unknownFields}}`;
}
