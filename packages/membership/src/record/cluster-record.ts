import { isHost, isPort } from "@rollcall/core";
import type { NodePromise } from "./promise.js";

/** See docs/internals/cluster-record.md. */
const FORMAT = 1;
/** How many earlier tombstones a write keeps. A node whose tombstone is gone learns of its removal from its absence. */
const KEPT_TOMBSTONES = 128;

export interface RecordedMember {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /** Hashes of where the process listens. Two processes with a common one cannot listen on the same port. */
  readonly places: readonly string[];
  readonly promise?: NodePromise | undefined;
}

export interface OwnEntry extends RecordedMember {
  readonly promise: NodePromise;
}

/** How a side compares with another one. */
export interface Weight {
  /** The number of its members that are up. */
  readonly size: number;
  /** The lowest `upNumber` among them. */
  readonly oldest: number;
}

/** The node that speaks for a side. */
export interface Speaker extends Weight {
  readonly by: string;
  /** How soon it will repeat its accusation, in milliseconds. */
  readonly beatMs: number;
}

/** One side says which members it misses. The record holds at most one accusation. */
export interface Accusation extends Speaker {
  /** The revision in which the speaker has last repeated the accusation. */
  readonly beat: number;
  /** For each accused node, the revision since which it has been accused without a break. */
  readonly accused: Readonly<Record<string, number>>;
  /** The accused nodes that are known to run. */
  readonly objectors: readonly string[];
}

/** What the registry knows of a cluster. It has no holder: any member replaces it by compare-and-set. */
export interface ClusterRecord {
  /** Each cluster that forms has a new one. */
  readonly id: string;
  /** Grows with each write, also from one cluster to the next. */
  readonly revision: number;
  /** `leases` while the cluster has a member that does not keep the record. `members` is empty then. */
  readonly arbiter: "record" | "leases";
  /** The name under which members take the lease of the formation. */
  readonly owner: string;
  /** The nodes that may own something. */
  readonly members: readonly RecordedMember[];
  readonly tombstones: readonly string[];
  /** Grows whenever an accusation is opened, or the record is built anew. */
  readonly disputes: number;
  readonly accusation?: Accusation | undefined;
}

export function formatRecord(record: ClusterRecord): string {
  return JSON.stringify({ format: FORMAT, ...record });
}

/**
 * @returns undefined if the string is damaged
 * @throws Error if a later release has written it
 */
export function parseRecord(text: string): ClusterRecord | undefined {
  let record: ClusterRecord & { readonly format?: unknown };
  try {
    record = Object(JSON.parse(text));
  } catch {
    return undefined;
  }
  if (typeof record.format === "number" && record.format > FORMAT) {
    throw new Error(`the cluster record has the format ${record.format} of a later release. Upgrade this node`);
  }
  const { accusation, arbiter, disputes, format, id, members, owner, revision, tombstones } = record;
  const isValid =
    format === FORMAT &&
    areStrings([id, owner]) &&
    areStrings(tombstones) &&
    [revision, disputes].every(Number.isSafeInteger) &&
    (arbiter === "record" || arbiter === "leases") &&
    Array.isArray(members) &&
    members.every(isMember) &&
    (accusation === undefined || isAccusation(Object(accusation)));
  return isValid ? record : undefined;
}

export function isListed(record: ClusterRecord | undefined, nodeId: string): boolean {
  return record?.members.some(({ id }) => id === nodeId) === true;
}

export function isAccused(record: ClusterRecord | undefined, nodeId: string): boolean {
  return record?.accusation?.accused[nodeId] !== undefined;
}

/** Whether a process outside the cluster has written an accusation. It has no weight, so any member may replace it. */
export function isBySuccessor(accusation: Accusation | undefined): boolean {
  return accusation?.size === 0;
}

/** The next revision. */
export function revised(record: ClusterRecord, changes: Partial<ClusterRecord>): ClusterRecord {
  return { ...record, revision: record.revision + 1, ...changes };
}

/** The next revision, without an accusation. No node may conclude from earlier revisions that there was none. */
export function rebuilt(record: ClusterRecord, changes: Partial<ClusterRecord>): ClusterRecord {
  return revised(record, { accusation: undefined, disputes: record.disputes + 1, ...changes });
}

/** The record of a new cluster. Its revision follows the calendar, so that a backup of an earlier cluster looks older. */
export function founded(
  before: ClusterRecord | undefined,
  owner: string,
  members: readonly RecordedMember[],
  timeMs: number,
): ClusterRecord {
  const { disputes = 0, revision: last = 0, tombstones = [] } = before ?? {};
  const revision = Math.max(last + 1, Math.floor(timeMs));
  const id = `${members[0]?.id}-${revision}`;
  return {
    id,
    revision,
    arbiter: "record",
    owner,
    members,
    tombstones,
    disputes: disputes + 1,
  };
}

/** The next revision, in which a side accuses exactly these nodes. */
export function accusing(record: ClusterRecord, speaker: Speaker, ids: readonly string[]): ClusterRecord {
  if (ids.length === 0) return revised(record, { accusation: undefined });
  const before = record.accusation;
  const beat = record.revision + 1;
  const accused = Object.fromEntries(ids.map((id) => [id, before?.accused[id] ?? beat]));
  const objectors = before?.objectors.filter((id) => id in accused) ?? [];
  const disputes = record.disputes + Number(before === undefined);
  return revised(record, { disputes, accusation: { ...speaker, beat, accused, objectors } });
}

/** The same revision, with tombstones in place of these nodes. */
export function without(record: ClusterRecord, ids: readonly string[]): ClusterRecord {
  const removed = new Set(ids);
  const members = record.members.filter(({ id }) => !removed.has(id));
  return { ...record, members, tombstones: [...record.tombstones.slice(-KEPT_TOMBSTONES), ...ids] };
}

function isMember(value: unknown): boolean {
  const { host, id, places, port } = Object(value) as RecordedMember;
  return areStrings([id, host]) && isHost(host) && isPort(port) && areStrings(places);
}

function isAccusation({ accused, beat, beatMs, by, objectors, oldest, size }: Accusation): boolean {
  if (typeof by !== "string" || !areStrings(objectors) || Object(accused) !== accused) return false;
  return [beat, beatMs, oldest, size, ...Object.values(accused)].every(Number.isSafeInteger);
}

function areStrings(values: unknown): boolean {
  return Array.isArray(values) && values.every((value) => typeof value === "string");
}
