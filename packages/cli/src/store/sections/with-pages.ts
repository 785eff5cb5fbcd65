import type { RecordId } from "@rollcall/core/store";
import { IdSet } from "../records/id-set.js";
import { BATCH, type Records } from "../records/records.js";
import { describeId, type Entry, isEmpty, pagesOf } from "../records/stored-form.js";
import { PageSpool } from "./page-spool.js";
import { livePagesOf, ownerOf, sectionsOf } from "./sections.js";

/** How often a record is read before the export gives up. Each round loads only the pages that are new. */
const MAX_ROUNDS = 50;

/** Gets a record whose page stays missing, and the first such page. */
type OnMissing = (record: RecordId, page: RecordId) => void;

/** The records of a collection and the pages that they name, in batches. Nodes may write and delete pages meanwhile. */
export async function* withPages(records: Records, collection: string, onMissing: OnMissing): AsyncGenerator<Entry[]> {
  const pages = new IdSet();
  // A record that was copied with SQL names the pages of its original, and an import refuses a repeated line.
  const isNew = (entry: Entry) => entry.collection === collection || pages.add(entry);
  let unreadable: IdSet | undefined;
  for await (const batch of records.all(collection)) {
    for (const [group, pageCount] of groupsOf(batch)) {
      for await (const entries of pageCount === 0 ? [group] : completed(records, group, onMissing)) {
        for (const entry of entries.filter((each) => sectionsOf(each) === undefined)) {
          unreadable ??= new IdSet();
          unreadable.add(entry);
        }
        yield entries.filter(isNew);
      }
    }
  }
  if (unreadable === undefined) return;
  // A record that cannot be read may be repaired later, so it keeps all pages that have its key.
  for await (const batch of records.all(pagesOf(collection))) {
    yield batch.filter((page) => unreadable.has({ collection, key: ownerOf(page) ?? "" }) && isNew(page));
  }
}

/** Records with few pages share their requests. */
function* groupsOf(entries: readonly Entry[]): Generator<[group: Entry[], pages: number]> {
  let group: Entry[] = [];
  let pages = 0;
  for (const entry of entries) {
    group.push(entry);
    pages += livePagesOf(entry).length;
    if (pages < BATCH.rows) continue;
    yield [group, pages];
    [group, pages] = [[], 0];
  }
  if (group.length > 0) yield [group, pages];
}

/** A node deletes a page only after its record has dropped it. So the record of a missing page is read again. */
async function* completed(records: Records, group: readonly Entry[], onMissing: OnMissing): AsyncGenerator<Entry[]> {
  await using spool = new PageSpool();
  const latest = new Map(group.map((entry) => [entry.key, entry]));
  const outcomes = new Map<string, "found" | "missed once" | "missing">();
  const isOpen = ({ key }: RecordId) => !outcomes.has(key) || outcomes.get(key) === "missed once";
  for (let round = 1; ; round++) {
    for await (const pages of records.read([...latest.values()].flatMap(livePagesOf).filter(isOpen))) {
      for (const { key, state } of pages) {
        outcomes.set(key, state !== null ? "found" : outcomes.has(key) ? "missing" : "missed once");
      }
      await spool.add(pages.filter(({ state }) => state !== null));
    }
    const outdated = [...latest.values()].filter((entry) => livePagesOf(entry).some(isOpen));
    if (outdated[0] === undefined) break;
    if (round === MAX_ROUNDS) {
      throw new Error(`${describeId(outdated[0])} deletes pages faster than they can be read. Repeat the export.`);
    }
    for await (const batch of records.read(outdated)) for (const entry of batch) latest.set(entry.key, entry);
  }
  const live = new Set<string>();
  for (const entry of latest.values()) {
    const pages = livePagesOf(entry);
    const missing = pages.find(({ key }) => outcomes.get(key) === "missing");
    if (missing !== undefined) onMissing(entry, missing);
    for (const { key } of pages) live.add(key);
  }
  yield [...latest.values()].filter((entry) => !isEmpty(entry));
  for await (const pages of spool.batches()) yield pages.filter(({ key }) => live.has(key));
}
