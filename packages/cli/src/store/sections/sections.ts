/** What the commands read of lists and sends; see docs/reference/stored-form.md. Receipts and backlogs are lists. */
import type { RecordId } from "@rollcall/core/store";
import { type Entry, isPages, pagesOf } from "../records/stored-form.js";

type Section<Member> = Readonly<Record<string, Member>>;

interface Sections {
  readonly lists?: Section<{ readonly generation: string; readonly firstPage: number; readonly nextPage: number }>;
  /** By the name of the receiver. */
  readonly sends?: Section<unknown>;
  readonly closing?: Section<string>;
  readonly rejected?: Section<{ readonly to: string }>;
  readonly received?: Section<unknown>;
}

/** The name of a list of sends has their receiver, or an address such as `$entity.wallet.*` for all keys of a type. */
const BACKLOG = /(?<=^\uffffsends ").+(?="$)/;

/** Most records have none. */
const NO_SECTIONS: Sections = {};

const membersOf = <Member>(section: Section<Member> | undefined) => Object.values(section ?? {});

/** Undefined if the state is damaged, or a later release has written it. */
export function sectionsOf({ collection, state }: Entry): Sections | undefined {
  if (state === null || isPages(collection) || state.startsWith('{"format":1,')) return NO_SECTIONS;
  try {
    const parsed = JSON.parse(state);
    if (parsed.format === 1) return NO_SECTIONS;
    return [2, 3, 4].includes(parsed.format) && isIntact(parsed) ? parsed : undefined;
  } catch {
    // Damaged records are copied, too.
    return undefined;
  }
}

function isIntact(sections: Sections): boolean {
  const lists = membersOf(sections.lists);
  const names = [...lists.map(({ generation }) => generation), ...receiversIn(sections)];
  const numbers = lists.flatMap(({ firstPage, nextPage }) => [firstPage, nextPage]);
  return names.every((name) => typeof name === "string") && numbers.every(Number.isSafeInteger);
}

/** The pages that the record needs, oldest first. It still has the entries of pages that are being written. */
export function livePagesOf(entry: Entry): RecordId[] {
  const lists = sectionsOf(entry)?.lists;
  if (lists === undefined) return [];
  const collection = pagesOf(entry.collection);
  return membersOf(lists).flatMap(({ firstPage, generation, nextPage }) =>
    Array.from({ length: nextPage - firstPage }, (_, at) => ({ collection, key: `${generation}.${firstPage + at}` })),
  );
}

/** The key of the record that a page belongs to. Undefined if the page is damaged. */
export function ownerOf({ state }: Entry): string | undefined {
  try {
    const { key } = JSON.parse(state ?? "");
    return typeof key === "string" ? key : undefined;
  } catch {
    // Damaged records are copied, too.
    return undefined;
  }
}

/** The state of a page whose record gets another key. */
export function withOwner(page: Entry, rename: (key: string) => string): string | null {
  const key = ownerOf(page);
  if (key === undefined || rename(key) === key) return page.state;
  return JSON.stringify({ ...JSON.parse(page.state as string), key: rename(key) });
}

/** The addresses of the channels and backlogs, each once. */
export function queuesIn({ lists, sends }: Sections): string[] {
  const backlogs = Object.keys(lists ?? {}).flatMap((name) => BACKLOG.exec(name)?.[0] ?? []);
  return [...new Set([...Object.keys(sends ?? {}), ...backlogs])];
}

/** Names such as `$entity.wallet.bob` and `$singleton.billing`. */
export function receiversIn(sections: Sections): string[] {
  return [...queuesIn(sections), ...membersOf(sections.closing), ...membersOf(sections.rejected).map(({ to }) => to)];
}

/** Whether the record is the sender or the receiver of a send that is under way. */
export function hasSends(entry: Entry): boolean {
  const sections = sectionsOf(entry) ?? NO_SECTIONS;
  return sections !== NO_SECTIONS && receiversIn(sections).length + membersOf(sections.received).length > 0;
}

/** The state with other names of receivers. It is the same string if no name changes. */
export function withReceivers(entry: Entry, rename: (receiver: string) => string): string | null {
  const sections = sectionsOf(entry) ?? {};
  if (receiversIn(sections).every((name) => rename(name) === name)) return entry.state;
  return JSON.stringify({
    ...sections,
    lists: mapped(sections.lists, ([name, head]) => [name.replace(BACKLOG, (to) => rename(to)), head]),
    sends: mapped(sections.sends, ([to, channel]) => [rename(to), channel]),
    closing: mapped(sections.closing, ([id, to]) => [id, rename(to)]),
    rejected: mapped(sections.rejected, ([id, send]) => [id, { ...send, to: rename(send.to) }]),
  });
}

function mapped<Member>(section: Section<Member> | undefined, change: (member: [string, Member]) => [string, Member]) {
  return section && Object.fromEntries(Object.entries(section).map(change));
}
