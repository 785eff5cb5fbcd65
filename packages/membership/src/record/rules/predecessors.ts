import { addressKey } from "../../members/node.js";
import type { ClusterRecord, RecordedMember } from "../cluster-record.js";
import type { OwnSide } from "../own-side.js";
import type { Emit, Presence } from "../record-io.js";
import { INTERRUPTION_MS, POLL_MS, RESPONSE_MS } from "../record-times.js";

export interface PredecessorsContext {
  readonly side: OwnSide;
  readonly own: RecordedMember;
  readonly emit: Emit;
}

/** A node that the record lists, and that this node has not joined. */
export interface Predecessor {
  readonly member: RecordedMember;
  /** Whether it has listened in this node's network namespace, so that nothing stands between the two. */
  readonly isNeighbour: boolean;
  /** Undefined until a dial has ended. */
  presence: Presence | undefined;
  missingSince: number;
  dialledAt: number;
  isDialling: boolean;
}

/** Finds out what has become of the nodes that the record lists. A dial that reaches one of them joins it. */
export class Predecessors {
  readonly #context: PredecessorsContext;
  #all = new Map<string, Predecessor>();
  #listedAt = -Infinity;
  #turns: { readonly count: number; readonly at: number } | undefined;

  constructor(context: PredecessorsContext) {
    this.#context = context;
  }

  /** The nodes whose place this node is taking, or has just taken. */
  ids(now: number): string[] {
    return now < this.#listedAt + INTERRUPTION_MS ? [...this.#all.keys()] : [];
  }

  forget(): void {
    this.#all.clear();
  }

  /** Brings the list up to date. */
  list({ members }: ClusterRecord, now: number): Predecessor[] {
    const { own, side } = this.#context;
    const create = (member: RecordedMember): Predecessor => {
      const isNeighbour = member.places.some((place) => own.places.includes(place));
      return { member, isNeighbour, presence: undefined, missingSince: now, dialledAt: -Infinity, isDialling: false };
    };
    const all = members.filter(({ id }) => !side.has(id)).map((member) => this.#all.get(member.id) ?? create(member));
    this.#listedAt = now;
    this.#all = new Map(all.map((each) => [each.member.id, each]));
    return all;
  }

  dialAll(now: number): void {
    const { emit, own, side } = this.#context;
    for (const each of this.#all.values()) {
      const { member } = each;
      const successor = side.table.livingAt(member)?.node;
      // Two machines may advertise the same address by mistake, such as that of loopback.
      if (addressKey(member) === addressKey(own)) each.presence = each.isNeighbour ? "replaced" : "silent";
      else if (side.isGone(member.id) || (successor && successor.id !== member.id)) each.presence = "replaced";
      else if (each.presence !== "replaced" && !each.isDialling && now >= each.dialledAt + POLL_MS) {
        each.dialledAt = now;
        each.isDialling = true;
        emit({ kind: "dial", to: member });
      }
    }
  }

  /** Dials the listed nodes in turn. After an outage of the registry, discovery can take half a minute to list them. */
  dialNext({ members }: ClusterRecord, now: number): void {
    const { emit, own } = this.#context;
    this.#turns ??= { count: 0, at: now };
    const { at, count } = this.#turns;
    const others = members.filter((member) => addressKey(member) !== addressKey(own));
    const member = others[count % others.length];
    if (member === undefined || now < at + RESPONSE_MS * Math.log2(2 + count)) return;
    this.#turns = { count: count + 1, at: now };
    emit({ kind: "dial", to: member });
  }

  /** @returns whether {@link dialAll} has waited for the result */
  dialled(nodeId: string, presence: Presence): boolean {
    const predecessor = this.#all.get(nodeId);
    if (!predecessor?.isDialling) return false;
    predecessor.presence = presence;
    predecessor.isDialling = false;
    if (runs(predecessor)) predecessor.missingSince = predecessor.dialledAt;
    return true;
  }
}

export function runs({ presence }: Predecessor): boolean {
  return presence === "joined" || presence === "rejects";
}

/** A firewall or a proxy can make a running node look like this. */
export function seemsEnded({ presence }: Predecessor): boolean {
  return presence === "refuses" || presence === "closes";
}

/** Whether the process has certainly ended: its port on this machine is free, or has a new process. */
export function hasEnded({ isNeighbour, presence }: Predecessor): boolean {
  return isNeighbour && (presence === "refuses" || presence === "replaced");
}

/** Whether the node has had the chance to take this node in. It may have to ask its database first. */
export function isTried({ dialledAt, isDialling, presence }: Predecessor, now: number): boolean {
  return presence === undefined ? isDialling && now >= dialledAt + RESPONSE_MS : presence !== "joined";
}
