import { randomUUID } from "node:crypto";
import {
  type ClaimRequest,
  isPeeked,
  missingRecord,
  peekedRecord,
  type RecordId,
  type StoredRecord,
} from "@rollcall/core/store";
import type { Document } from "mongodb";
import { DUPLICATE_KEY, type ReadOptions, type Requests } from "../client/collection.js";
import { updatesPerCommand } from "./commits.js";
import { idOf, NOW_IF_EMPTY, nameOf, recordOf } from "./documents.js";

/** How many records are claimed one by one at the same time. */
const AT_ONCE = 4;
/** A claim of up to so many records, such as one key and the store's identity, saves a round trip with a command each. */
const FEW = 2;
/** From so many on, new records are inserted. A primary replicates inserts together, and upserts one by one. */
const MANY = 16;

const BYTES = {
  $add: [
    { $strLenBytes: { $ifNull: ["$state", ""] } },
    { $sum: { $map: { input: "$alarms", in: { $strLenBytes: "$$this.name" } } } },
  ],
};

/** The documents in the order of the ids, up to the one that reaches `maxBytes`. */
export async function load(
  requests: Requests,
  ids: readonly RecordId[],
  maxBytes = Number.POSITIVE_INFINITY,
  options: ReadOptions = {},
): Promise<(Document | undefined)[]> {
  const find = async (wanted: readonly RecordId[], ...stages: Document[]) => {
    const found = await requests.aggregate([{ $match: { _id: { $in: wanted.map(idOf) } } }, ...stages], options);
    return new Map(found.map((document) => [nameOf(document._id), document]));
  };
  // The server has its own order. So large documents first give only their size.
  const share = ids.length > 1 ? maxBytes / ids.length : Number.POSITIVE_INFINITY;
  const onlySize = { _id: "$_id", bytes: "$bytes", isLarge: true };
  const found = await find(
    ids,
    { $set: { bytes: BYTES } },
    { $replaceWith: { $cond: [{ $gt: ["$bytes", share] }, onlySize, "$$ROOT"] } },
  );
  const taken: RecordId[] = [];
  let bytes = 0;
  for (const id of ids) {
    taken.push(id);
    bytes += found.get(nameOf(id))?.bytes ?? 0;
    if (bytes >= maxBytes) break;
  }
  const large = taken.filter((id) => found.get(nameOf(id))?.isLarge);
  const whole = large.length > 0 ? await find(large) : undefined;
  return taken.map(nameOf).map((name) => (found.get(name)?.isLarge ? whole : found)?.get(name));
}

/**
 * No write can depend on another document. So a record with a guard is created like any other, and expires unless it is
 * written.
 */
export async function claim(
  requests: Requests,
  ids: readonly RecordId[],
  request: ClaimRequest,
): Promise<StoredRecord[]> {
  const peeked = ids.find((id) => isPeeked(id, request));
  const claimed = ids.filter((id) => id !== peeked);
  const guards = claimed.map((id) => request.guardOf?.(id));
  const unchanged = [peeked, ...guards].flatMap((id) => (id ? idOf(id) : []));
  const [documents, others] = await Promise.all([
    claimAll(requests, claimed, request),
    unchanged.length === 0 ? [] : requests.aggregate([{ $match: { _id: { $in: unchanged } } }]),
  ]);
  const found = new Map(others.map((document) => [nameOf(document._id), document]));
  const records = documents.map((document, at) => {
    const guard = document.emptySince ? guards[at] : undefined;
    return guard ? missingRecord(document.version, guard, found.get(nameOf(guard))?.version ?? 0) : recordOf(document);
  });
  if (peeked === undefined || ids.indexOf(peeked) > records.length) return records;
  return records.toSpliced(ids.indexOf(peeked), 0, peekedRecord(found.get(nameOf(peeked))?.state ?? null));
}

/**
 * No command changes several documents and returns them. So a claim marks its documents, and then reads them. One that
 * still has the mark is as the claim has left it.
 */
async function claimAll(
  requests: Requests,
  ids: readonly RecordId[],
  { guardOf, maxBytes }: ClaimRequest,
): Promise<Document[]> {
  const [missing, mayUpdateMany] = await Promise.all([
    ids.length < MANY ? undefined : findMissing(requests, ids),
    ids.length >= MANY && requests.mayUpdateMany(),
    requests.requireCollection(),
  ]);
  const mark = randomUUID();
  const microseconds = { $multiply: [{ $toDouble: "$$NOW" }, 1_000] };
  const version = { $max: [{ $add: ["$version", 1] }, microseconds] };
  const updateOf = (id: RecordId) => [
    { $set: { version, claim: mark, emptySince: guardOf?.(id) ? NOW_IF_EMPTY : "$$REMOVE" } },
  ];
  const claimOne = async (id: RecordId): Promise<Document> =>
    (await requests.write("findAndModify", { query: { _id: idOf(id) }, update: updateOf(id), upsert: true, new: true }))
      .value;
  if (ids.length <= FEW) return await Promise.all(ids.map(claimOne));

  const others = ids.filter((id) => !missing?.ids.has(id));
  const commands: Promise<unknown>[] = missing?.ids.size ? [insert(requests, missing, mark, guardOf)] : [];
  // One update of many documents costs the server half as much, but cannot create them.
  const updatesOf = (part: readonly RecordId[]) =>
    !mayUpdateMany
      ? part.map((id) => ({ q: { _id: idOf(id) }, u: updateOf(id), upsert: true }))
      : Array.from(Map.groupBy(part, (id) => Boolean(guardOf?.(id))).values(), (alike) => {
          return { q: { _id: { $in: alike.map(idOf) } }, u: updateOf(alike[0] as RecordId), multi: true };
        });
  const most = updatesPerCommand(others.length);
  while (others.length > 0) commands.push(requests.update(...updatesOf(others.splice(0, most))));
  await Promise.all(commands);
  const documents = await load(requests, ids, maxBytes);
  const overtaken = documents.flatMap((document, at) => (document?.claim === mark ? [] : at));
  const claimOvertaken = async () => {
    for (let at = overtaken.pop(); at !== undefined; at = overtaken.pop()) {
      documents[at] = await claimOne(ids[at] as RecordId);
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, claimOvertaken));
  return documents as Document[];
}

interface Missing {
  readonly ids: ReadonlySet<RecordId>;
  /** The server's clock. It may be read ahead, because a record is removed only an hour after its last write. */
  readonly version: number;
}

async function findMissing(requests: Requests, ids: readonly RecordId[]): Promise<Missing> {
  const [found, { localTime }] = await Promise.all([
    requests.aggregate([{ $match: { _id: { $in: ids.map(idOf) } } }, { $project: { _id: 1 } }]),
    requests.command({ hello: 1 }),
  ]);
  const names = new Set(found.map(({ _id }) => nameOf(_id)));
  return { ids: new Set(ids.filter((id) => !names.has(nameOf(id)))), version: 1_000 * Number(localTime) };
}

/** A record that another node has created meanwhile stays without the mark. */
async function insert(
  requests: Requests,
  { ids, version }: Missing,
  mark: string,
  guardOf: ClaimRequest["guardOf"],
): Promise<void> {
  const expiring = { emptySince: new Date(version / 1_000) };
  const documents = [...ids].map((id) => ({ _id: idOf(id), version, claim: mark, ...(guardOf?.(id) && expiring) }));
  await requests.write("insert", { documents, ordered: false }).catch((error) => {
    if (error.code !== DUPLICATE_KEY) throw error;
  });
}
