import type { Digest } from "../members/digest.js";
import { MEMBER_STATUSES, statusRank } from "../members/member.js";
import { readAttributes } from "../members/member-attributes.js";
import { readProcess } from "../members/member-process.js";
import type { MembershipEntry } from "../members/membership-entry.js";
import type { UniqueNode } from "../members/node.js";
import { readJson } from "../transport/frame-decoder.js";

/** Changed entries, pushed at once to peers that may lack them. */
export interface PushMessage {
  readonly kind: "push";
  readonly entries: readonly MembershipEntry[];
  /** Whether the receiver should forward the entries that are new to it. */
  readonly forward: boolean;
  /** Whether these are all entries of the sender. The receiver then answers with those that the sender lacks. */
  readonly greeting: boolean;
}

/** The digest of the sender's membership. Its size does not depend on the size of the cluster. */
export interface DigestMessage {
  readonly kind: "digest";
  readonly digest: Digest;
  /**
   * `different`: the receiver answers with a summary if its digest differs. `always`: it also answers with its digest
   * if they are equal. `no`: it does not answer.
   */
  readonly answer: "no" | "different" | "always";
}

/** The hash of every entry, eight bytes each. Sent when digests differ. */
export interface SummaryMessage {
  readonly kind: "summary";
  readonly hashes: readonly Digest[];
}

/** The entries that a summary lacked, and the hashes in it that the sender does not know. */
export interface DeltaMessage {
  readonly kind: "delta";
  readonly entries: readonly MembershipEntry[];
  readonly wanted: readonly Digest[];
}

export type GossipMessage = PushMessage | DigestMessage | SummaryMessage | DeltaMessage;

/** A candidate's request for votes to form a cluster; see `FormationVote`. */
export interface BallotMessage {
  readonly kind: "ballot";
  readonly number: number;
}

export interface VoteMessage {
  readonly kind: "vote";
  /** The ballot. In a refusal, the last one in which the sender voted. */
  readonly number: number;
  readonly granted: boolean;
  /** The candidates that the sender voted for before. */
  readonly earlier: readonly string[];
  /** The highest `upNumber` that the sender has seen. */
  readonly lastUpNumber: number;
}

export type ClusterMessage = GossipMessage | BallotMessage | VoteMessage;

const KINDS = Object.freeze(["push", "digest", "summary", "delta", "ballot", "vote"] as const);
const ANSWERS = Object.freeze(["no", "different", "always"] as const);
const DIGEST_BYTES = 8;

/**
 * Encodes a message as a JSON array that begins with the kind. JSON is used because its parser is already compiled
 * when a starting node reads its first messages; see docs/internals/membership.md.
 */
export function encodeGossip(message: ClusterMessage): Uint8Array {
  return Buffer.from(JSON.stringify([KINDS.indexOf(message.kind), ...toFields(message)]));
}

/** Creates the node that an entry names, or returns an existing one. */
export type NodeReader = (id: string, host: string, port: number) => UniqueNode;

/** @throws Error if the bytes are not a valid message, or the error of `toNode` */
export function decodeGossip(bytes: Uint8Array, toNode: NodeReader): ClusterMessage {
  const fields = readJson(bytes);
  if (!Array.isArray(fields)) throw new Error("a gossip message must be an array");
  const kind = at(KINDS, fields[0]);
  switch (kind) {
    case "push":
      return { kind, entries: toEntries(fields[1], toNode), forward: fields[2] === 1, greeting: fields[3] === 1 };
    case "digest": {
      const [digest, ...others] = toDigests(fields[1]);
      const answer = at(ANSWERS, fields[2]);
      if (digest === undefined || others.length > 0 || answer === undefined)
        throw new Error("the digest message is invalid");
      return { kind, digest, answer };
    }
    case "summary":
      return { kind, hashes: toDigests(fields[1]) };
    case "delta":
      return { kind, entries: toEntries(fields[1], toNode), wanted: toDigests(fields[2]) };
    case "ballot":
      return { kind, number: toNumber(fields[1]) };
    case "vote": {
      const number = toNumber(fields[1]);
      const lastUpNumber = toNumber(fields[4]);
      return { kind, number, granted: fields[2] === 1, earlier: toIds(fields[3]), lastUpNumber };
    }
    default:
      throw new Error(`unknown kind of gossip message: ${String(fields[0])}`);
  }
}

function toFields(message: ClusterMessage): unknown[] {
  switch (message.kind) {
    case "push":
      return [message.entries.map(toRow), Number(message.forward), Number(message.greeting)];
    case "digest":
      return [toText([message.digest]), ANSWERS.indexOf(message.answer)];
    case "summary":
      return [toText(message.hashes)];
    case "delta":
      return [message.entries.map(toRow), toText(message.wanted)];
    case "ballot":
      return [message.number];
    case "vote":
      return [message.number, Number(message.granted), message.earlier, message.lastUpNumber];
  }
}

/** Add new fields at the end, where a reader ignores those that it does not know. */
function toRow({ node, status, upNumber, attributes, process }: MembershipEntry): unknown[] {
  const optional = process ? [attributes ?? null, process] : attributes ? [attributes] : [];
  return [node.id, node.host, node.port, statusRank(status), upNumber, ...optional];
}

function toEntries(rows: unknown, toNode: NodeReader): MembershipEntry[] {
  if (!Array.isArray(rows)) throw new Error("entries must be an array");
  return rows.map((row: unknown) => {
    if (!Array.isArray(row)) throw new Error("an entry must be an array");
    const [id, host, port, rank, upNumber, described, runBy] = row as [string, string, number, ...unknown[]];
    const status = at(MEMBER_STATUSES, rank);
    if (status === undefined || !isUint32(upNumber)) throw new Error("an entry needs a valid status and number");
    const attributes = readAttributes(described);
    const process = readProcess(runBy);
    return {
      node: toNode(id, host, port),
      status,
      upNumber,
      ...(attributes && { attributes }),
      ...(process && { process }),
    };
  });
}

/** Concatenates the digests, sixteen hexadecimal digits each. */
function toText(digests: readonly Digest[]): string {
  const bytes = Buffer.alloc(digests.length * DIGEST_BYTES);
  for (const [at, { high, low }] of digests.entries()) {
    bytes.writeInt32BE(low, bytes.writeInt32BE(high, at * DIGEST_BYTES));
  }
  return bytes.toString("hex");
}

function toDigests(text: unknown): Digest[] {
  if (typeof text !== "string" || text.length % (2 * DIGEST_BYTES) !== 0 || !/^[0-9a-f]*$/.test(text)) {
    throw new Error("digests must have sixteen hexadecimal digits each");
  }
  const bytes = Buffer.from(text, "hex");
  const digestAt = (at: number) => ({ high: bytes.readInt32BE(at), low: bytes.readInt32BE(at + 4) });
  return Array.from({ length: bytes.length / DIGEST_BYTES }, (_, index) => digestAt(index * DIGEST_BYTES));
}

function toIds(ids: unknown): string[] {
  if (!Array.isArray(ids) || !ids.every((id) => typeof id === "string")) throw new Error("node ids must be strings");
  return ids;
}

function toNumber(value: unknown): number {
  if (!isUint32(value)) throw new Error("a number must be a whole number from 0 to 4294967295");
  return value;
}

/** Returns an element only for a numeric index. A string could name a property that every array has. */
function at<T>(list: readonly T[], index: unknown): T | undefined {
  return typeof index === "number" ? list[index] : undefined;
}

function isUint32(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value) && value >= 0 && value <= 0xffffffff;
}
