import type { Endpoint } from "@rollcall/core";
import { combine, type Digest, digestKey, EMPTY_DIGEST } from "./digest.js";
import { canMove, isLiving, type Member, type MemberChange, type MemberStatus, type Reachability } from "./member.js";
import { Membership } from "./membership.js";
import {
  hashEntry,
  haveDifferentAddresses,
  type MembershipEntry,
  mergeEntries,
  supersedes,
} from "./membership-entry.js";
import { addressKey, type UniqueNode } from "./node.js";

/** The result of merging an entry. */
export type MergeResult =
  /** The entry changed the table. */
  | "news"
  /** The entry changed nothing. */
  | "known"
  /** This node has removed the member and must tell the sender. */
  | "tombstoned"
  /** Two addresses use the same node id, so that id is down now. */
  | "duplicate-id";

const FEW_JOINING = 20;
/** So few members can afford all their handshakes at once. */
const FEW_MEMBERS = 16;

interface Row {
  readonly member: Member;
  readonly hash: Digest;
}

/**
 * The membership as one node holds it. It reads no clock: callers pass the time, and changes go to `onChange`. All
 * writes go through this class, so it alone enforces the order of statuses.
 */
export class MembershipTable {
  readonly tombstones: Tombstones;
  readonly #rows = new Map<string, Row>();
  /** An address nearly always has one id, which is stored without an array. */
  readonly #idsByAddress = new Map<string, string | readonly string[]>();
  readonly #onChange: (change: MemberChange) => void;
  #digest: Digest = EMPTY_DIGEST;
  #snapshot: Membership | undefined = Membership.empty;
  #lastUpNumber = 0;
  #living = 0;
  #joining = 0;

  constructor(tombstones: TombstonesOptions, onChange: (change: MemberChange) => void) {
    this.tombstones = new Tombstones(tombstones);
    this.#onChange = onChange;
  }

  get size(): number {
    return this.#rows.size;
  }

  get living(): number {
    return this.#living;
  }

  /** Whether many members are joining, as when a large cluster starts. Then more are likely to follow. */
  get isFilling(): boolean {
    return this.#joining > FEW_JOINING;
  }

  /** Whether work for each pair of members can overload the machines. */
  get isLarge(): boolean {
    return this.size > FEW_MEMBERS;
  }

  /** Covers all members except removed ones. */
  get digest(): Digest {
    return this.#digest;
  }

  /** The highest `upNumber` known. */
  get lastUpNumber(): number {
    return this.#lastUpNumber;
  }

  /** Assigns only numbers above `last` from now on, because another leader may have assigned the lower ones. */
  skipUpNumbers(last: number): void {
    this.#lastUpNumber = Math.max(this.#lastUpNumber, last);
  }

  /** The current membership; the same object until something changes. */
  get snapshot(): Membership {
    this.#snapshot ??= new Membership(this.members());
    return this.#snapshot;
  }

  *members(): IterableIterator<Member> {
    for (const row of this.#rows.values()) yield row.member;
  }

  get(nodeId: string): Member | undefined {
    return this.#rows.get(nodeId)?.member;
  }

  livingAt(endpoint: Endpoint): Member | undefined {
    const ids = this.#idsByAddress.get(addressKey(endpoint));
    if (typeof ids === "string") return this.#ifLiving(ids);
    return ids?.map((id) => this.#ifLiving(id)).find((member) => member !== undefined);
  }

  /** Every member's entry by the {@link digestKey} of its hash. */
  entriesByHash(): Map<string, MembershipEntry> {
    const entries = new Map<string, MembershipEntry>();
    for (const row of this.#rows.values()) entries.set(digestKey(row.hash), row.member);
    return entries;
  }

  *hashes(): IterableIterator<Digest> {
    for (const row of this.#rows.values()) yield row.hash;
  }

  /** Merges an entry that a peer sent or this node decided. */
  merge(entry: MembershipEntry, now: number): MergeResult {
    const { id } = entry.node;
    if (this.tombstones.has(id)) return entry.status === "removed" ? "known" : "tombstoned";
    const known = this.#rows.get(id)?.member;
    if (entry.status === "removed") {
      this.tombstones.add(entry.node.id, now);
      if (known === undefined) return "known";
      this.#remove(known);
      return "news";
    }
    if (known === undefined) {
      this.#write({ ...entry, reachability: "reachable" }, undefined);
      return "news";
    }
    if (!supersedes(entry, known)) return "known";
    const merged = { ...mergeEntries(entry, known), reachability: known.reachability };
    this.#write(merged, known.status);
    return haveDifferentAddresses(entry, known) ? "duplicate-id" : "news";
  }

  /** @returns false if the member is unknown or its status does not allow the change */
  move(nodeId: string, status: MemberStatus, now: number): boolean {
    const known = this.get(nodeId);
    if (known === undefined || !canMove(known.status, status)) return false;
    const upNumber = status === "up" ? this.#lastUpNumber + 1 : known.upNumber;
    return this.merge({ node: known.node, status, upNumber }, now) === "news";
  }

  /** Removes a member without a tombstone. Only a client does so, because its table is a copy. */
  forget(nodeId: string): void {
    const known = this.get(nodeId);
    if (known !== undefined) this.#remove(known);
  }

  /** Records the failure detector's view. It is not part of the digest, because each node has its own. */
  setReachability(nodeId: string, reachability: Reachability): boolean {
    const row = this.#rows.get(nodeId);
    if (row === undefined || row.member.reachability === reachability) return false;
    const member = Object.freeze({ ...row.member, reachability });
    this.#rows.set(nodeId, { member, hash: row.hash });
    this.#snapshot = undefined;
    this.#onChange({ kind: "reachability", member });
    return true;
  }

  #write(member: Member, from: MemberStatus | undefined): void {
    const { node, status, reachability, upNumber, attributes, process } = member;
    const plain: Member = Object.freeze({
      node,
      status,
      reachability,
      upNumber,
      ...(attributes && { attributes }),
      ...(process && { process }),
    });
    const before = this.#rows.get(node.id);
    const hash = hashEntry(plain);
    if (before !== undefined) this.#digest = combine(this.#digest, before.hash);
    if (before?.member.node !== node) {
      if (before !== undefined) this.#unindex(before.member.node);
      this.#index(node);
    }
    this.#digest = combine(this.#digest, hash);
    this.#rows.set(node.id, { member: plain, hash });
    this.#living += Number(isLiving(plain)) - Number(before !== undefined && isLiving(before.member));
    this.#joining += Number(status === "joining") - Number(from === "joining");
    this.#lastUpNumber = Math.max(this.#lastUpNumber, upNumber);
    this.#snapshot = undefined;
    this.#onChange({ kind: "membership", member: plain, from, to: status });
  }

  #remove(known: Member): void {
    if (known.status !== "down") this.#write({ ...known, status: "down" }, known.status);
    const row = this.#rows.get(known.node.id) as Row;
    this.#digest = combine(this.#digest, row.hash);
    this.#rows.delete(known.node.id);
    this.#unindex(known.node);
    this.#snapshot = undefined;
    const member: Member = Object.freeze({ ...row.member, status: "removed" });
    this.#onChange({ kind: "membership", member, from: "down", to: "removed" });
  }

  #ifLiving(nodeId: string): Member | undefined {
    const member = this.get(nodeId);
    return member !== undefined && isLiving(member) ? member : undefined;
  }

  #index(node: UniqueNode): void {
    const { id } = node;
    const address = addressKey(node);
    const ids = this.#idsByAddress.get(address);
    this.#idsByAddress.set(address, ids === undefined ? id : [ids, id].flat());
  }

  #unindex(node: UniqueNode): void {
    const { id } = node;
    const address = addressKey(node);
    const others = [this.#idsByAddress.get(address) ?? []].flat().filter((other) => other !== id);
    if (others.length === 0) this.#idsByAddress.delete(address);
    else this.#idsByAddress.set(address, others);
  }
}

type TombstonesOptions = { readonly ttlMs: number; readonly capacity: number };

/**
 * The ids of removed incarnations, which must not rejoin, with their expiry times. Only ids are kept, because there
 * may be ten thousand. They are in the order of removal, which keeps expiry cheap.
 */
export class Tombstones {
  readonly #until = new Map<string, number>();
  readonly #options: TombstonesOptions;
  /** How many ids were dropped before they expired, because of `capacity`. */
  forgotten = 0;

  constructor(options: TombstonesOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#until.size;
  }

  add(nodeId: string, now: number): void {
    if (this.#until.has(nodeId)) return;
    this.#until.set(nodeId, now + this.#options.ttlMs);
    this.expire(now);
    while (this.#until.size > this.#options.capacity) {
      const oldest = this.#until.keys().next().value as string;
      this.#until.delete(oldest);
      this.forgotten++;
    }
  }

  has(nodeId: string): boolean {
    return this.#until.has(nodeId);
  }

  /** The ids that were added last. */
  latest(count: number): string[] {
    return [...this.#until.keys()].slice(-count);
  }

  expire(now: number): void {
    for (const [id, until] of this.#until) {
      if (until > now) return;
      this.#until.delete(id);
    }
  }
}
