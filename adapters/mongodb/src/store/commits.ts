import { randomUUID } from "node:crypto";
import type { RecordWrite, WriteResult } from "@rollcall/core/store";
import type { Document } from "mongodb";
import { isAboutContent, type Requests } from "../client/collection.js";
import { takesNoWrites } from "../client/failures.js";
import { idOf, NOW_IF_EMPTY, nameOf } from "./documents.js";

const MIB = 1_048_576;
/** A document has up to 16 MiB, and its alarms can take 0.8 MiB. */
const MAX_STATE_BYTES = 15 * MIB;
/** The size at which a commit is split. A command is a document, so it has to stay below 16 MiB. */
const COMMAND_BYTES = 12 * MIB;
/** Upper bounds for the overhead of one update, and of one alarm. */
const UPDATE_BYTES = 3_000;
const ALARM_BYTES = 40;
/**
 * A primary applies the updates of a command one by one, and replicates each at once. Those of several commands share
 * the rounds of the replication.
 */
const REPLICATED_COMMANDS = 4;
const LEAST_UPDATES = 8;

export const updatesPerCommand = (updates: number) => Math.max(LEAST_UPDATES, Math.ceil(updates / REPLICATED_COMMANDS));

export async function commit(
  requests: Requests,
  writes: readonly RecordWrite[],
  isReplicated: boolean,
): Promise<WriteResult[]> {
  const most = isReplicated ? updatesPerCommand(writes.length) : Infinity;
  const outcomes = await Promise.allSettled(partsOf(writes, most).map((part) => commitPart(requests, part)));
  const results = outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? outcome.value : []));
  const errors = outcomes.flatMap((outcome) => (outcome.status === "rejected" ? [outcome.reason] : []));
  if (errors.length === 0) return results;
  const isUnchanged = !results.includes("ok") && errors.every(({ applied }) => applied === 0);
  throw Object.assign(errors[0], {
    isRejected: isUnchanged && errors.every(({ code }) => isAboutContent(code)),
    isReadOnly: isUnchanged && errors.every(takesNoWrites),
  });
}

/** @throws Error with `isRejected` if a state cannot be stored */
function partsOf(writes: readonly RecordWrite[], most: number): RecordWrite[][] {
  const parts: RecordWrite[][] = [];
  let room = 0;
  for (const write of writes) {
    const stateBytes = Buffer.byteLength(write.state ?? "");
    if (stateBytes > MAX_STATE_BYTES) {
      const message = `A state has ${stateBytes} bytes in ${write.collection}, and the limit is ${MAX_STATE_BYTES}`;
      throw Object.assign(new Error(message), { isRejected: true });
    }
    const alarmBytes = write.alarms.reduce((sum, { name }) => sum + Buffer.byteLength(name) + ALARM_BYTES, 0);
    const bytes = stateBytes + alarmBytes + UPDATE_BYTES;
    if (bytes > room || (parts.at(-1)?.length ?? 0) >= most) {
      parts.push([]);
      room = COMMAND_BYTES;
    }
    parts.at(-1)?.push(write);
    room -= bytes;
  }
  return parts;
}

/** The server only counts the updates that it has applied. If it has fenced some, a mark tells which. */
async function commitPart(requests: Requests, writes: readonly RecordWrite[]): Promise<WriteResult[]> {
  const mark = randomUUID();
  const updates = (await requests.mayUpdateMany())
    ? updatesOf(writes, mark)
    : writes.map((write) => updateOf(write, mark));
  const count = await requests.update(...updates).catch(async (error) => {
    if (error.applied !== 0 || updates.length === writes.length) throw error;
    // The server does not count what a failed update of several documents has changed. This count is an upper bound,
    // because it includes the writes that would have been fenced.
    const match = { $or: updates.map(({ q }) => q) };
    const unchanged = await requests.aggregate([{ $match: match }, { $project: { _id: 1 } }]);
    throw Object.assign(error, { applied: writes.length - unchanged.length });
  });
  if (count === writes.length) return writes.map(() => "ok");
  await requests.requireCollection();
  if (count === 0) return writes.map(() => "fenced");
  const match = { _id: { $in: writes.map(idOf) }, commit: mark };
  const marked = await requests.aggregate([{ $match: match }, { $project: { _id: 1 } }]);
  // Fail if the next owner has overwritten a mark, because an applied write would be reported as "fenced".
  if (marked.length !== count) throw new Error("A commit was overtaken before its outcome was known");
  const applied = new Set(marked.map(({ _id }) => nameOf(_id)));
  return writes.map((write) => (applied.has(nameOf(write)) ? "ok" : "fenced"));
}

/** `due` is the first alarm, and `lastAt` the time of the last one if that is later. */
const SUMMARY = {
  $set: {
    due: {
      $cond: [
        { $eq: ["$alarms", []] },
        "$$REMOVE",
        { collection: "$_id.collection", at: { $min: "$alarms.at" }, key: "$_id.key" },
      ],
    },
    lastAt: { $cond: [{ $gt: [{ $max: "$alarms.at" }, { $min: "$alarms.at" }] }, { $max: "$alarms.at" }, "$$REMOVE"] },
  },
};

const MERGED_ALARMS = {
  $concatArrays: [
    { $filter: { input: { $ifNull: ["$alarms", []] }, cond: { $not: { $in: ["$$this.name", "$$changes.name"] } } } },
    { $filter: { input: "$$changes", cond: { $ne: ["$$this.at", null] } } },
  ],
};

/**
 * Locks that were claimed together get equal writes, and one update of many documents costs the server far less. The
 * states of actors mostly differ, and can be large, so they are not compared.
 */
function updatesOf(writes: readonly RecordWrite[], mark: string): Document[] {
  const groups = Map.groupBy(writes, (write) => {
    const { alarms, collection, isLast, shard, state, version } = write;
    return collection.endsWith("/$/slots") ? JSON.stringify({ alarms, isLast, shard, state, version }) : write;
  });
  return Array.from(groups.values(), (group) => {
    const update = updateOf(group[0] as RecordWrite, mark);
    return group.length === 1 ? update : { ...update, q: { ...update.q, _id: { $in: group.map(idOf) } }, multi: true };
  });
}

function updateOf(write: RecordWrite, mark: string): Document {
  const { alarms, isLast, shard, state, version } = write;
  const q = { _id: idOf(write), version };
  const changed = { version: version + 1, commit: mark };
  if (alarms.length === 0 && !isLast) return { q, u: { $set: { ...changed, state }, $unset: { emptySince: 1 } } };
  // In a pipeline, a string that begins with `$` would name a field.
  const changes = { $literal: alarms.map(({ at, name }) => ({ name, at })) };
  const content = {
    ...(state !== undefined && { state: { $literal: state } }),
    alarms: { $let: { vars: { changes }, in: MERGED_ALARMS } },
    shard,
  };
  const emptySince = isLast ? NOW_IF_EMPTY : "$$REMOVE";
  return { q, u: [{ $set: { ...changed, ...content } }, SUMMARY, { $set: { emptySince } }] };
}
