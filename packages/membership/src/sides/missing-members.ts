import { isLiving, type Member, type MemberChange } from "../members/member.js";
import type { MembershipTable } from "../members/membership-table.js";

/** A member that was missing for less than this was only slow, in milliseconds. */
const SLOW_MS = 400;
/** For how long a member that has returned may still bring the decisions of another side, in milliseconds. */
const APART_MS = 10_000;

export interface Absence {
  /** When the member went missing. Stalls of this process are not discounted. */
  readonly since: number;
  /** Whether it went missing because this process stood still. */
  readonly isAfterPause: boolean;
  /** When it last was in touch with this node, at the latest. */
  heardAt: number;
}

/** How long a new node believes what it was told of a missing member, in milliseconds. */
const TOLD_MS = 60_000;

/** For a new node: how long a member has been missing, and how long silent, in milliseconds. */
export type ToldAbsence = readonly [id: string, missingMs: number, silentMs: number];

/**
 * The members that may be on the other side of a partition: unreachable and suspected ones, and those that have not
 * answered a roll call. This is known seconds before all of them are unreachable.
 */
export class MissingMembers {
  /** Rises with each change of the members, or of who is missing. */
  version = 0;
  /** Whether connections show that the process of a member has ended. */
  readonly hasEnded: (nodeId: string) => boolean;
  readonly #table: MembershipTable;
  readonly #absences = new Map<string, Absence>();
  /** Oldest first. */
  readonly #returnedAt = new Map<string, number>();
  readonly #joiningSince = new Map<string, number>();
  readonly #contactAt = new Map<string, number>();
  #told: { readonly at: number; readonly absences: readonly ToldAbsence[] } | undefined;

  constructor(table: MembershipTable, hasEnded: (nodeId: string) => boolean = () => false) {
    this.#table = table;
    this.hasEnded = hasEnded;
  }

  get size(): number {
    return this.#absences.size;
  }

  get(nodeId: string): Absence | undefined {
    return this.#absences.get(nodeId);
  }

  *[Symbol.iterator](): IterableIterator<readonly [Member, Absence]> {
    for (const [id, absence] of this.#absences) yield [this.#table.get(id) as Member, absence];
  }

  /** When this node learnt of a member that is joining. */
  joiningSince(nodeId: string): number | undefined {
    return this.#joiningSince.get(nodeId);
  }

  /** @param pausedAt when the pause began that has caused this update, if one has */
  update(missing: ReadonlySet<string>, now: number, pausedAt?: number): void {
    for (const id of this.#absences.keys()) {
      if (!missing.has(id) && this.#table.get(id)?.reachability !== "unreachable") this.#return(id, now);
    }
    for (const id of missing) this.#miss(id, now, pausedAt);
    this.version++;
  }

  /** A member has sent something. It may take that for proof that it is on this side. */
  heard(nodeId: string, now: number): void {
    const absence = this.#absences.get(nodeId);
    if (absence !== undefined) absence.heardAt = now;
    if (this.#table.get(nodeId) !== undefined) this.#contactAt.set(nodeId, now);
  }

  /** When a member has last sent this node anything but calls. */
  lastContact(nodeId: string): number {
    return this.#contactAt.get(nodeId) ?? -Infinity;
  }

  /** What a new node has to know. */
  tell(now: number): ToldAbsence[] {
    return [...this.#absences].map(([id, { heardAt, since }]) => [
      id,
      Math.floor(now - since),
      Math.floor(now - heardAt),
    ]);
  }

  learn(absences: readonly ToldAbsence[], at: number): void {
    this.#told ??= { at, absences };
  }

  /** The absence of a member that went missing before this node joined, and has not been in touch with it. */
  inherited(nodeId: string, now: number): Pick<Absence, "heardAt" | "since"> | undefined {
    const { absences = [], at = -Infinity } = this.#told ?? {};
    const told = now - at > TOLD_MS || this.#contactAt.has(nodeId) ? undefined : absences.find(([id]) => id === nodeId);
    return told && { since: at - told[1], heardAt: at - told[2] };
  }

  note(change: MemberChange, now: number): void {
    const { member } = change;
    const { id } = member.node;
    this.version++;
    if (member.status !== "joining") this.#joiningSince.delete(id);
    else if (!this.#joiningSince.has(id)) this.#joiningSince.set(id, now);
    if (member.status === "removed") this.#contactAt.delete(id);
    if (!isLiving(member)) this.#absences.delete(id);
    else if (change.kind === "reachability") {
      if (member.reachability === "unreachable") this.#miss(id, now, undefined);
      else this.#return(id, now);
    }
  }

  /** Whether a member is missing, or was so recently that it may have been part of another side. */
  isApart(nodeId: string, now: number): boolean {
    return this.#absences.has(nodeId) || this.#returned(now).has(nodeId);
  }

  /**
   * Whether half of this side has just been missing, too. Then the fault is likely to be at this node.
   *
   * The node then downs a silent member only when that has not happened for 10 s, or after 30 s.
   */
  isFlickering(now: number): boolean {
    const { size } = this.#returned(now);
    return size > 0 && 2 * size >= this.count().here;
  }

  /** Of the members that count: how many are not missing, and how many are missing without proof of their end. */
  count(): { readonly here: number; readonly there: number } {
    let here = 0;
    let there = 0;
    for (const member of this.#table.members()) {
      if (!counts(member)) continue;
      if (!this.#absences.has(member.node.id)) here++;
      else if (!this.hasEnded(member.node.id)) there++;
    }
    return { here, there };
  }

  #returned(now: number): ReadonlyMap<string, number> {
    for (const [id, at] of this.#returnedAt) {
      if (now - at < APART_MS) break;
      this.#returnedAt.delete(id);
    }
    return this.#returnedAt;
  }

  #miss(nodeId: string, now: number, pausedAt: number | undefined): void {
    const member = this.#table.get(nodeId);
    if (member === undefined || !isLiving(member) || this.#absences.has(nodeId)) return;
    this.#absences.set(nodeId, { since: pausedAt ?? now, isAfterPause: pausedAt !== undefined, heardAt: now });
  }

  #return(nodeId: string, now: number): void {
    const absence = this.#absences.get(nodeId);
    this.#absences.delete(nodeId);
    if (absence === undefined || absence.isAfterPause || now - absence.since < SLOW_MS) return;
    this.#returnedAt.delete(nodeId);
    this.#returnedAt.set(nodeId, now);
  }
}

/** Whether a member is or was up, and is not down. Only those own anything, and decide between sides. */
export function counts(member: Member): boolean {
  return member.upNumber > 0 && isLiving(member);
}
