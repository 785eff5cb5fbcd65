import { addressKey } from "../members/node.js";
import type { AccusationClock } from "./accusation-clock.js";
import { accusing, type ClusterRecord, founded, isAccused, type RecordedMember, without } from "./cluster-record.js";
import type { OwnSide } from "./own-side.js";

/** How long a founder waits for the result of the first dial, for which the peer may ask its database. In milliseconds. */
const FIRST_RESULT_MS = 1_000;
/** How often a listed node is dialled, in milliseconds. */
const DIAL_EVERY_MS = 500;
/** How often a node without a predecessor tries to join a listed node, in milliseconds. */
const KNOCK_EVERY_MS = 1_000;
/** How long after the last attempt the listed nodes count as predecessors, in milliseconds. */
const LATELY_MS = 5_000;
/** Any member outweighs a successor. */
const NO_WEIGHT = { size: 0, oldest: 0, beatMs: 0 };

/**
 * The result of a dial. `replaced`: another process has the address, or the node has said that it is down. `closes` is
 * no proof: besides a proxy, a running node with other settings of TLS closes connections.
 */
export type Presence = "joined" | "rejects" | "refuses" | "closes" | "replaced" | "silent";

export interface SuccessionContext {
  readonly side: OwnSide;
  readonly own: RecordedMember;
  readonly accusations: AccusationClock;
  /** Dials a listed node, and joins it if it runs. Never rejects. */
  readonly dial: (member: RecordedMember) => Promise<Presence>;
  readonly onChange: () => void;
}

interface Predecessor {
  readonly member: RecordedMember;
  presence: Presence | undefined;
  missingSince: number;
  dialAt: number;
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
  #knocks: { count: number; at: number } | undefined;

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
      this.knock(record, now);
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
  knock({ members }: ClusterRecord, now: number): void {
    this.#knocks ??= { count: 0, at: now };
    const { at, count } = this.#knocks;
    const member = members[count % members.length];
    if (member === undefined || now < at + KNOCK_EVERY_MS * Math.log2(2 + count)) return;
    this.#knocks = { count: count + 1, at: now };
    if (addressKey(member) !== addressKey(this.#context.own)) void this.#context.dial(member);
  }

  /** Whether a node has listened in this node's network namespace, so that nothing stands between the two. */
  #isNeighbour({ places }: RecordedMember): boolean {
    return places.some((place) => this.#context.own.places.includes(place));
  }

  #dial(record: ClusterRecord, now: number): Predecessor[] {
    const { dial, onChange, own, side } = this.#context;
    const all = record.members
      .filter(({ id }) => !side.has(id))
      .map((member): Predecessor => {
        return this.#predecessors.get(member.id) ?? { member, presence: undefined, missingSince: now, dialAt: now };
      });
    this.#triedAt = now;
    this.#predecessors = new Map(all.map((each) => [each.member.id, each]));
    for (const each of all) {
      const { member } = each;
      const successor = side.table.livingAt(member)?.node;
      // Two machines may advertise the same address by mistake, such as that of loopback.
      if (addressKey(member) === addressKey(own)) each.presence = this.#isNeighbour(member) ? "replaced" : "silent";
      else if (side.isGone(member.id) || (successor && successor.id !== member.id)) each.presence = "replaced";
      else if (each.presence !== "replaced" && now >= each.dialAt) {
        each.dialAt = Infinity;
        void dial(member).then((presence) => {
          if (runs(presence)) each.missingSince = now;
          each.presence = presence;
          each.dialAt = now + DIAL_EVERY_MS;
          onChange();
        });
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
