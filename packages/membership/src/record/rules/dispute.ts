import {
  type Accusation,
  accusing,
  type ClusterRecord,
  isAccused,
  isBySuccessor,
  revised,
  type Speaker,
  type Weight,
  without,
} from "../cluster-record.js";
import type { OwnSide } from "../own-side.js";
import type { Emit } from "../record-io.js";
import { RESPONSE_MS, RETRY_MS, type RecordTimes } from "../record-times.js";
import type { AccusationClock, Suspect } from "./accusation-clock.js";

export interface DisputeContext {
  readonly side: OwnSide;
  readonly times: RecordTimes;
  readonly accusations: AccusationClock;
  readonly emit: Emit;
}

/**
 * Decides what a member writes into the record while members are missing.
 *
 * In a partition each side misses the other, and only one side may stay. One node of a side, its *speaker*, accuses the
 * missing members, and later removes them. An accused side replaces the accusation if it is the larger one. Otherwise
 * it objects, which shows that its processes run. The record holds only one accusation and changes by compare-and-set,
 * so two sides cannot remove each other.
 *
 * What has to stay true: a silent member is removed only after it has stopped its instances. `AccusationClock` times
 * the accuser's wait, and `Confirmation` suspends the accused in time.
 *
 * The other rules of this folder cover the rest of a cluster's life. `Enrolment` lists new members, and
 * `FormationHolder` keeps the lease that shows that a cluster runs. `Succession` lets a new process replace a cluster
 * that has gone, after `Predecessors` has dialled its nodes. `SelfFencing` suspends a node that may have been replaced
 * in that way.
 */
export class Dispute {
  readonly #context: DisputeContext;
  /**
   * For each missing member, when this node noticed its absence. After a pause of this process, that is later than when
   * the absence began. The wait before the member's removal counts from this time.
   */
  #missedAt = new Map<string, number>();
  #concernedSince = Infinity;
  #rollCall = { at: -Infinity, needsAck: false };
  #dialledAt = -Infinity;
  #missedMostAt = -Infinity;

  constructor(context: DisputeContext) {
    this.#context = context;
  }

  /**
   * Called when this node learns that another node has accused it of being missing. It may hear the other members
   * without being heard, so it pings them all to see which of them respond.
   */
  noteOwnAccusation(now: number): void {
    const { at, needsAck } = this.#rollCall;
    if (!needsAck || now > at + this.#context.times.graceMs) this.#callRoll(true, now);
  }

  /**
   * Decides whether this member accuses, objects or removes members now. Has to be called regularly while members are
   * missing, or the record has an accusation.
   *
   * @returns the revision to write. Undefined if there is nothing to write
   */
  next(record: ClusterRecord, rank: number, now: number): ClusterRecord | undefined {
    const { accusations, side, times } = this.#context;
    const { accusation } = record;
    const { missing, selfId } = side;
    this.#missedAt = new Map(
      Array.from(missing, ([{ node }, { isAfterPause, since }]) => {
        return [node.id, isAfterPause ? Math.max(since, this.#missedAt.get(node.id) ?? now) : since];
      }),
    );
    if (this.#missesMost(record)) this.#missedMostAt = now;
    const standsAccused = isAccused(record, selfId);
    const isSpeaker = accusation?.by === selfId;
    const isConcerned =
      accusation === undefined
        ? missing.size > 0
        : isSpeaker || standsAccused || accusations.isAbandoned || !this.#speaksForThisSide(accusation);
    this.#concernedSince = isConcerned ? Math.min(this.#concernedSince, now) : Infinity;
    // Wait for this node's turn to accuse the missing members, so that the members of a side do not all write at once.
    // Until then, only object if this node is accused itself. With each `RETRY_MS` that passes without an accusation,
    // twice as many members try to write one.
    if (!isSpeaker && now < this.#concernedSince + RETRY_MS * Math.log2(1 + rank)) return this.#objection(record, now);

    // Ping all members before this side accuses the missing ones in the record. A side that has just been cut off takes
    // itself for the larger one until it has asked all members.
    const lastMissedAt = Math.max(...this.#missedAt.values());
    if (lastMissedAt > this.#rollCall.at + times.rollCallMs) this.#callRoll(standsAccused, now);
    const isCounted = now >= this.#rollCall.at + times.rollCallMs;
    if (accusation !== undefined && !isSpeaker && !this.#mayReplace(accusation, standsAccused, isCounted)) {
      return this.#objection(record, now);
    }
    const isDue = (id: string) => isCounted || missing.hasEnded(id) || isAccused(record, id);
    const ids = [...this.#missedAt.keys()].filter(isDue);
    if (isSpeaker) return this.#pursue(record, accusation, ids, now);
    return accusation === undefined && ids.length === 0 ? undefined : accusing(record, this.#speaker(), ids);
  }

  /**
   * Whether most listed nodes are silent. They may then be a majority, which runs its instances for `electionMs`
   * longer, so this node has to wait longer before it removes them.
   */
  #missesMost({ members }: ClusterRecord): boolean {
    const { accusations, side } = this.#context;
    const listed = members.filter(({ id }) => !side.isGone(id));
    const silent = listed.filter(
      ({ id }) => !side.has(id) && !accusations.isEnded({ id, hasEnded: side.missing.hasEnded(id) }),
    );
    return 2 * silent.length > listed.length;
  }

  #speaker(): Speaker {
    const { accusations, side } = this.#context;
    return { ...side.weight, by: side.selfId, beatMs: accusations.beatMs };
  }

  #speaksForThisSide(accusation: Accusation): boolean {
    return !isBySuccessor(accusation) && this.#context.side.has(accusation.by);
  }

  #mayReplace(accusation: Accusation, standsAccused: boolean, isCounted: boolean): boolean {
    const { accusations, side } = this.#context;
    const { by } = accusation;
    if (isBySuccessor(accusation) || side.isGone(by) || (!standsAccused && side.missing.hasEnded(by))) return true;
    return isCounted && (accusations.isAbandoned || outweighs(side.weight, accusation));
  }

  /**
   * Returns the revision of the record in which this node objects to being accused as missing, to show that it runs. It
   * also objects for all accused nodes that it has just heard from. Undefined if this node is not accused, or has
   * objected already.
   */
  #objection(record: ClusterRecord, now: number): ClusterRecord | undefined {
    const { side } = this.#context;
    const { accusation } = record;
    if (accusation?.accused[side.selfId] === undefined || accusation.objectors.includes(side.selfId)) return undefined;
    const isHeard = (id: string) => now < side.missing.lastContact(id) + RETRY_MS && !side.missing.hasEnded(id);
    const runs = (id: string) => accusation.objectors.includes(id) || id === side.selfId || isHeard(id);
    return revised(record, { accusation: { ...accusation, objectors: Object.keys(accusation.accused).filter(runs) } });
  }

  /**
   * Returns the accuser's next revision, which repeats or updates its accusation, and removes the accused members that
   * it has waited for long enough. Undefined if nothing is due.
   */
  #pursue(record: ClusterRecord, own: Accusation, ids: readonly string[], now: number): ClusterRecord | undefined {
    const { accusations, side } = this.#context;
    const { table, weight } = side;
    const due = this.#due(ids, now);
    const next = accusing(
      record,
      this.#speaker(),
      ids.filter((id) => !due.includes(id)),
    );
    // Also drop the nodes that only the other side of the partition has admitted. Otherwise they could remove this side
    // later.
    const members = next.members.filter(({ id }) => table.get(id) !== undefined);
    if (due.length > 0) return without({ ...next, members }, due);
    const isSame = ids.length === Object.keys(own.accused).length && ids.every((id) => id in own.accused);
    return isSame && weight.size === own.size && now < accusations.nextBeatAt ? undefined : next;
  }

  #due(ids: readonly string[], now: number): string[] {
    const { accusations, emit, side, times } = this.#context;
    const { missing, table } = side;
    const isByMinority = side.lead < 0;
    const mayDial = now >= this.#dialledAt + RETRY_MS;
    return ids.filter((id) => {
      const suspect: Suspect = {
        id,
        missingSince: this.#missedAt.get(id) ?? now,
        isByMinority,
        missedMostAt: this.#missedMostAt,
        hasEnded: missing.hasEnded(id),
      };
      const dueAt = accusations.dueAt(suspect);
      if (accusations.isEnded(suspect)) return now >= dueAt;
      const node = table.get(id)?.node;
      // Dial the missing member again shortly before its removal. The network may have healed, while the earlier
      // attempt to connect still waits for its timeout.
      if (node !== undefined && mayDial && now >= dueAt - RESPONSE_MS && now < dueAt) {
        this.#dialledAt = now;
        emit({ kind: "dial", to: node });
      }
      // Delay the removal of a member that has just been heard from, so that it has the time to refute its suspicion.
      const refutesUntil = Math.min(missing.lastContact(id) + RESPONSE_MS, dueAt + times.noticeMs);
      return now >= Math.max(dueAt, refutesUntil);
    });
  }

  #callRoll(needsAck: boolean, at: number): void {
    this.#rollCall = { at, needsAck };
    this.#context.emit({ kind: "callRoll", needsAck });
  }
}

/** What a node does about its missing members, for `explain()`. */
export function describeDispute(side: OwnSide, record: ClusterRecord | undefined, problem: string | undefined): string {
  if (side.missing.size === 0) return "No member is unreachable.";
  if (problem !== undefined)
    return `Members are missing, and none goes down until the cluster record can be used: ${problem}.`;
  if (isAccused(record, side.selfId))
    return "Another side misses this node. The cluster record removes one of the sides, unless they reach each other again.";
  return "Members are missing. The cluster record removes them unless they return, or a larger side objects.";
}

function outweighs(one: Weight, other: Weight): boolean {
  return one.size === other.size ? one.oldest < other.oldest : one.size > other.size;
}
