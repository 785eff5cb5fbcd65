import type { DueAlarm, DueQuery, KeysQuery } from "@rollcall/core/store";
import { type ReadOptions, type Requests, successorOf } from "../client/collection.js";

/**
 * An index of arrays cannot sort by their elements, so this one has only the first alarm of each record. A page is among
 * the alarms of the next records in the index, and the later alarms of earlier records.
 */
export async function due(requests: Requests, query: DueQuery, options: ReadOptions): Promise<DueAlarm[]> {
  const { after, collection, limit, shards } = query;
  const list = async (pipeline: object[]) => (await requests.aggregate(pipeline, options)) as DueAlarm[];
  const next = await list([...nextRecords(query), ...pageOf(query)]);
  if (after === undefined) return next;
  const earlier = {
    due: { $gt: { collection }, $lte: startOf(query) },
    shard: { $in: shards },
    lastAt: { $gte: after.at },
  };
  const later = await list([{ $match: earlier }, ...pageOf(query)]);
  return [...next, ...later].sort(byTimeAndKey).slice(0, limit);
}

/** The first pages of {@link due} for several queries, with one command. @param coll the name of MongoDB's collection */
export async function dueOfAll(
  requests: Requests,
  coll: string,
  queries: readonly DueQuery[],
  options: ReadOptions,
): Promise<DueAlarm[][]> {
  const [first, ...others] = queries.map((query, place) => [
    ...nextRecords(query),
    ...pageOf(query),
    { $set: { place } },
  ]);
  if (first === undefined) return [];
  const found = await requests.aggregate(
    [...first, ...others.map((pipeline) => ({ $unionWith: { coll, pipeline } }))],
    options,
  );
  const pages = Map.groupBy(found, ({ place }) => Number(place));
  // A union does not promise to keep the order of its parts.
  return queries.map((_, place) => (pages.get(place) ?? []).map(({ at, key }) => ({ key, at })).sort(byTimeAndKey));
}

function startOf({ after, collection }: DueQuery): object {
  return after ? { collection, at: after.at, key: after.key } : { collection };
}

function nextRecords(query: DueQuery): object[] {
  const { collection, limit, shards, until } = query;
  const due = { $gt: startOf(query), $lt: { collection, at: until + 1 } };
  return [{ $match: { due, shard: { $in: shards } } }, { $sort: { due: 1 } }, { $limit: limit }];
}

/** Turns records into their alarms that belong to the page. */
function pageOf({ after, limit, until }: DueQuery): object[] {
  return [
    { $project: { _id: 0, at: "$alarms.at", key: "$_id.key" } },
    { $unwind: "$at" },
    { $match: { at: { $lte: until } } },
    ...(after ? [{ $match: { $or: [{ at: { $gt: after.at } }, { at: after.at, key: { $gt: after.key } }] } }] : []),
    { $sort: { at: 1, key: 1 } },
    { $limit: limit },
  ];
}

/** The server compares UTF-8, and JavaScript would compare UTF-16. */
function byTimeAndKey(one: DueAlarm, other: DueAlarm): number {
  return one.at - other.at || Buffer.compare(Buffer.from(one.key), Buffer.from(other.key));
}

export async function keys(requests: Requests, query: KeysQuery, options: ReadOptions): Promise<string[]> {
  const { collection, from, limit } = query;
  const match = {
    _id: { $gte: { collection, key: from }, $lt: { collection: successorOf(collection) } },
    $or: [{ state: { $type: "string" } }, { due: { $exists: true } }],
  };
  const pipeline = [{ $match: match }, { $sort: { _id: 1 } }, { $limit: limit }, { $project: { _id: 1 } }];
  return (await requests.aggregate(pipeline, { ...options, hint: "_id_" })).map(({ _id }) => _id.key);
}

/** Jumps from one collection to the next in the index, instead of reading all records. */
export async function collections(requests: Requests, options: ReadOptions): Promise<string[]> {
  const names: string[] = [];
  for (let collection = ""; ;) {
    const first = [{ $match: { _id: { $gt: { collection } } } }, { $sort: { _id: 1 } }, { $limit: 1 }];
    const [found] = await requests.aggregate([...first, { $project: { _id: 1 } }], options);
    if (found === undefined) return names;
    names.push(found._id.collection);
    collection = successorOf(found._id.collection);
  }
}
