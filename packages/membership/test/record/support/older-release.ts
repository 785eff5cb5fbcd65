/**
 * A release that keeps the record and knows no promises is the real machine behind a filter: the machine sees no promise
 * of another node, and no other node sees its promise. So it neither waits for a majority nor counts on that wait.
 */
import type { ClusterRecord, OwnEntry } from "../../../src/record/cluster-record.js";

export function asOlderReads(record: ClusterRecord, own: OwnEntry): ClusterRecord {
  const members = record.members.map((member) => (member.id === own.id ? own : { ...member, promise: undefined }));
  return { ...record, members };
}

/** Nodes keep the fields that they do not know. @param before the revision that the write replaces */
export function asOlderWrites(record: ClusterRecord, before: ClusterRecord | undefined): ClusterRecord {
  const promiseOf = (nodeId: string) => before?.members.find(({ id }) => id === nodeId)?.promise;
  return { ...record, members: record.members.map((member) => ({ ...member, promise: promiseOf(member.id) })) };
}
