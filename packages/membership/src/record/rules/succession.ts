import { addressKey } from "../../members/node.js";
import { accusing, type ClusterRecord, founded, isAccused, type RecordedMember, without } from "../cluster-record.js";
import type { OwnSide } from "../own-side.js";
import type { Emit, Presence } from "../record-io.js";
import type { AccusationClock } from "./accusation-clock.js";

/** How long a founder waits for the result of the first dial, for which the peer may ask its database. In milliseconds. */
const FIRST_RESULT_MS = 1_000;
/** How often a listed node is dialled, in milliseconds. */
const DIAL_EVERY_MS = 500;
/** How often a node without a predecessor tries to join a listed node, in milliseconds. */
const TRY_EVERY_MS = 1_000;
/** How long after the last attempt the listed nodes count as predecessors, in milliseconds. */
const LATELY_MS = 5_000;
/** Any member outweighs a successor. */
const NO_WEIGHT = { size: 0, oldest: 0, beatMs: 0 };

export interface SuccessionContext {
  readonly side: OwnSide;
  readonly own: RecordedMember;
  readonly accusations: AccusationClock;
  readonly emit: Emit;
}

interface Predecessor {
  readonly member: RecordedMember;
  presence: Presence | undefined;
  missingSince: number;
  dialledAt: number;
  isDialling: boolean;
}

/**
 * Lets a new process take the record from a cluster that has crashed, without waiting for the lease of the formation.
 *
 * The process needs proof that one listed node has ended. Any survivor misses that node, so it follows the record and
 * sees the accusation. Without proof, a cluster may be at rest behind a partition, and would not notice.
 */
export class Succession {
  readonly #context: SuccessionContext;
  #predecessors = new Map<string, Predecessor>();
  #triedAt = -Infinity;
  #tries: { count: number; at: number } | undefined;

  constructor(context: SuccessionContext) {
    this.#context = context;
  }

  /** The listed nodes that this node has lately tried to reach. */
  tried(now: number): string[] {
    return now < this.#triedAt + LATELY_MS ? [...this.#predecessors.keys()] : [];
  }

  forget(): void {
    this.#predecessors.clear();
  }

  /** @returns whether this node has waited for the result */
  dialled(nodeId: string, presence: Presence): boolean {
    const predecessor = this.#predecessors.get(nodeId);
    if (!predecessor?.isDialling) return false;
    if (runs(presence)) predecessor.missingSince = predecessor.dialledAt;
    predecessor.presence = presence;
    predecessor.isDialling = false;
    return true;
  }

  /** Whether each listed node has had the chance to take this node in. After an outage, discovery may not list it. */
  hasTriedAll(record: ClusterRecord, now: number): boolean {
    return this.#dial(record, now).every(({ missingSince, presence }) =>
      presence === undefined ? now >= missingSince + FIRST_RESULT_MS : presence !== "joined",
    );
  }

  /** @returns what to write */
  next(record: ClusterRecord, now: number): ClusterRecord | undefined {
    const { accusations, own } = this.#context;
    if (!record.members.some((member) => member.id !== own.id && this.#isNeighbour(member))) {
      this.tryNext(record, now);
      return undefined;
    }
    const all = this.#dial(record, now);
    const isProven = ({ member, presence }: Predecessor) =>
      this.#isNeighbour(member) && (presence === "refuses" || presence === "replaced");
    if (!all.some(isProven) || all.some(({ presence }) => runs(presence))) return undefined;
    const open = all.filter((each) => !isProven(each) && each.presence !== "replaced");
    // A majority goes on without a confirmation if all that it misses have ended.
    if (2 * open.filter(({ presence }) => !seemsEnded(presence)).length > record.members.length) return undefined;

    const ids = all.map(({ member }) => member.id);
    const { accusation } = record;
    const isMemberSpeaking = open.some(({ member }) => member.id === accusation?.by) && !accusations.isAbandoned;
    if (isMemberSpeaking) return undefined;
    if (!open.every(({ member }) => isAccused(record, member.id)))
      return accusing(record, { ...NO_WEIGHT, by: own.id }, ids);
    const isDue = ({ member: { id }, missingSince, presence }: Predecessor) =>
      now >= accusations.dueAt({ id, missingSince, hasEnded: seemsEnded(presence), isByMinority: true });
    return open.every(isDue) ? without(founded(record, record.owner, [own], 0), ids) : undefined;
  }

  /** Tries the listed nodes in turn. After an outage of the registry, discovery can take half a minute to list them. */
  tryNext({ members }: ClusterRecord, now: number): void {
    this.#tries ??= { count: 0, at: now };
    const { at, count } = this.#tries;
    const member = members[count % members.length];
    if (member === undefined || now < at + TRY_EVERY_MS * Math.log2(2 + count)) return;
    this.#tries = { count: count + 1, at: now };
    if (addressKey(member) !== addressKey(this.#context.own)) this.#context.emit({ kind: "dial", to: member });
  }

  /** Whether a node has listened in this node's network namespace, so that nothing stands between the two. */
  #isNeighbour({ places }: RecordedMember): boolean {
    return places.some((place) => this.#context.own.places.includes(place));
  }

  #dial(record: ClusterRecord, now: number): Predecessor[] {
    const { emit, own, side } = this.#context;
    const all = record.members
      .filter(({ id }) => !side.has(id))
      .map((member): Predecessor => {
        return (
          this.#predecessors.get(member.id) ?? {
            member,
            presence: undefined,
            missingSince: now,
            dialledAt: -Infinity,
            isDialling: false,
          }
        );
      });
    this.#triedAt = now;
    this.#predecessors = new Map(all.map((each) => [each.member.id, each]));
    for (const each of all) {
      const { member } = each;
      const successor = side.table.livingAt(member)?.node;
      // Two machines may advertise the same address by mistake, such as that of loopback.
      if (addressKey(member) === addressKey(own)) each.presence = this.#isNeighbour(member) ? "replaced" : "silent";
      else if (side.isGone(member.id) || (successor && successor.id !== member.id)) each.presence = "replaced";
      else if (each.presence !== "replaced" && !each.isDialling && now >= each.dialledAt + DIAL_EVERY_MS) {
        each.dialledAt = now;
        each.isDialling = true;
        emit({ kind: "dial", to: member });
      }
    }
    return all;
  }
}

function runs(presence: Presence | undefined): boolean {
  return presence === "joined" || presence === "rejects";
}

function seemsEnded(presence: Presence | undefined): boolean {
  return presence === "refuses" || presence === "closes";
}
