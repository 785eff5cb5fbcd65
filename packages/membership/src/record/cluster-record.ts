import { isHost, isPort } from "@rollcall/core/internal";
import type { NodePromise } from "./promise.js";

/** The version of the stored format of the cluster record. See docs/internals/cluster-record.md. */
const FORMAT = 1;
/**
 * How many earlier tombstones (ids of removed nodes) a write of the cluster record keeps, so that it stays small. A
 * node whose tombstone is gone learns of its removal because the record no longer lists it.
 */
const KEPT_TOMBSTONES = 128;

export interface RecordedMember {
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /**
   * Hashes of the machine and the network namespace in which the process listens. Two processes with a common hash
   * cannot listen on the same port, so another process there can prove that this process has ended.
   */
  readonly places: readonly string[];
  readonly promise?: NodePromise | undefined;
}

export interface OwnEntry extends RecordedMember {
  readonly promise: NodePromise;
}

/**
 * What decides between two sides of a partition: the larger side wins, and of equal sides the one with the oldest
 * member.
 */
export interface Weight {
  /**
   * The number of the side's members that are up, including those that are leaving. Members that are still joining do
   * not count.
   */
  readonly size: number;
  /** The lowest `upNumber` among the side's members. It breaks a tie: the side with the oldest member wins. */
  readonly oldest: number;
}

/**
 * The node that speaks for its side of a partition: it writes into the cluster record which members that side misses
 * (the accusation). `by` is its id. The weight of its side decides whether the other side may replace the accusation.
 */
export interface Speaker extends Weight {
  readonly by: string;
  /**
   * How soon the speaker will write its accusation again, in milliseconds. If several repetitions fail to come, other
   * nodes take the accusation for abandoned.
   */
  readonly beatMs: number;
}

/**
 * The statement of one side of the cluster that it misses certain members, and will remove them unless they return. The
 * record holds at most one accusation.
 */
export interface Accusation extends Speaker {
  /**
   * The revision of the record in which the accuser has last repeated the accusation. It is the accuser's heartbeat:
   * while it changes, other nodes know that the accuser runs.
   */
  readonly beat: number;
  /**
   * For each accused node, the revision since which it has been accused without a break. If that changes, the wait
   * before the node's removal begins again.
   */
  readonly accused: Readonly<Record<string, number>>;
  /**
   * The accused nodes that are known to run, because they have objected, or another node has objected for them. They do
   * not count as ended even if they refuse connections, so their removal waits until they have stopped their instances.
   */
  readonly objectors: readonly string[];
}

/**
 * The one small value in the registry that says which nodes are the cluster.
 *
 * The two sides of a partition cannot agree with each other on which side stays, but a side may still reach the
 * registry. So the record decides. It has no holder: any member replaces it by compare-and-set. A side writes an
 * *accusation* of the members that it misses, and later replaces them with tombstones. A node that reads its own
 * tombstone is down.
 *
 * What has to stay true: each write has a higher revision than the record that it replaces, a node becomes up only
 * after the record lists it, and a silent member is removed only after it has stopped its instances. `one-instance.ts`
 * has the argument for the last point, and `record-times.ts` the durations.
 *
 * This file has the format, and the functions that make the next revision. `rules/` decides what to write, and
 * `machine/` passes the inputs of `record-io.ts` to the rules. docs/internals/cluster-record.md has the rules in prose.
 */
export interface ClusterRecord {
  /**
   * The id of the cluster. Each cluster that forms has a new one, and so has a cluster that returns from leases to the
   * record. So another id is a sign, but no proof, that a node's cluster was replaced.
   */
  readonly id: string;
  /** Orders the versions of the record. It grows with each write, also from one cluster to the next. */
  readonly revision: number;
  /**
   * What decides which side of a partition stays. It becomes `leases` when the cluster gets a member that does not use
   * this record, such as one with its own `downing`. `members` is empty then.
   */
  readonly arbiter: "record" | "leases";
  /**
   * The owner name under which all members take the lease of the formation, which tells new processes that a cluster
   * runs. With a common name, any member can take the lease over without waiting for its expiry.
   */
  readonly owner: string;
  /** The nodes that the cluster has admitted, and that may therefore own singletons, entities or jobs. */
  readonly members: readonly RecordedMember[];
  readonly tombstones: readonly string[];
  /**
   * Grows whenever a side begins to accuse missing members, or the record is built anew. If two revisions without an
   * accusation have the same number, there was no accusation between them. A later accuser can then remove members
   * sooner (`one-instance.ts`, step 4).
   */
  readonly disputes: number;
  readonly accusation?: Accusation | undefined;
}

export function formatRecord(record: ClusterRecord): string {
  return JSON.stringify({ format: FORMAT, ...record });
}

/**
 * Parses and checks the stored value of the cluster record.
 *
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

/**
 * Whether an accusation comes from a process outside the cluster, which wants to take the cluster's place. Such an
 * accusation has no weight, so any member may replace it. The process counts its wait from such a record, so a read of
 * it renews no permission to run.
 */
export function isBySuccessor(accusation: Accusation | undefined): boolean {
  return accusation?.size === 0;
}

/** Returns the next revision of the record, with these changes. */
export function revised(record: ClusterRecord, changes: Partial<ClusterRecord>): ClusterRecord {
  return { ...record, revision: record.revision + 1, ...changes };
}

/**
 * Returns the next revision of a record that is built anew, as after the registry has lost it. It has no accusation. It
 * raises `disputes`, so that no node concludes from earlier revisions that there was no accusation in between.
 */
export function rebuilt(record: ClusterRecord, changes: Partial<ClusterRecord>): ClusterRecord {
  return revised(record, { accusation: undefined, disputes: record.disputes + 1, ...changes });
}

/**
 * Returns the first record of a new cluster. Its revision is at least the wall-clock time, so that a backup of an
 * earlier cluster looks older.
 */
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

/**
 * Returns the next revision of the record, in which the speaker's side accuses exactly these nodes: it declares that it
 * misses them, and will remove them unless they return. Without nodes, the accusation ends.
 */
export function accusing(record: ClusterRecord, speaker: Speaker, ids: readonly string[]): ClusterRecord {
  if (ids.length === 0) return revised(record, { accusation: undefined });
  const before = record.accusation;
  const beat = record.revision + 1;
  const accused = Object.fromEntries(ids.map((id) => [id, before?.accused[id] ?? beat]));
  const objectors = before?.objectors.filter((id) => id in accused) ?? [];
  const disputes = record.disputes + Number(before === undefined);
  return revised(record, { disputes, accusation: { ...speaker, beat, accused, objectors } });
}

/**
 * Returns the record with these nodes removed from its members, and added to its tombstones, from which they and the
 * other members learn of the removal. The revision stays the same.
 */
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
