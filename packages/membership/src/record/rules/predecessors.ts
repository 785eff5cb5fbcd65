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

/** A node that the record lists, and that this new process has not joined. The process may have to take its place. */
export interface Predecessor {
  readonly member: RecordedMember;
  /**
   * Whether the listed node has listened in this node's network namespace. No firewall or proxy stands between the two
   * then, so a refused connection proves that the node has ended.
   */
  readonly isNeighbour: boolean;
  /**
   * What the last dial has found at the address of the listed node. It tells whether that node runs or has ended.
   * Undefined until that is first known.
   */
  presence: Presence | undefined;
  missingSince: number;
  dialledAt: number;
  isDialling: boolean;
}

/**
 * Lets a new process find out what has become of the nodes that the record lists, by dialling them. A dial that reaches
 * one of them joins its cluster.
 */
export class Predecessors {
  readonly #context: PredecessorsContext;
  #all = new Map<string, Predecessor>();
  #listedAt = -Infinity;
  #turns: { readonly count: number; readonly at: number } | undefined;

  constructor(context: PredecessorsContext) {
    this.#context = context;
  }

  /** The ids of the listed nodes whose place this node is taking, or has just taken. */
  ids(now: number): string[] {
    return now < this.#listedAt + INTERRUPTION_MS ? [...this.#all.keys()] : [];
  }

  forget(): void {
    this.#all.clear();
  }

  /** Updates the predecessors from a record, and returns them: all listed nodes that this node does not reach. */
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
      // Take a listed node with this node's own address for replaced only if it ran in the same network namespace. Two
      // machines may advertise the same address by mistake, such as that of loopback.
      if (addressKey(member) === addressKey(own)) each.presence = each.isNeighbour ? "replaced" : "silent";
      else if (side.isGone(member.id) || (successor && successor.id !== member.id)) each.presence = "replaced";
      else if (each.presence !== "replaced" && !each.isDialling && now >= each.dialledAt + POLL_MS) {
        each.dialledAt = now;
        each.isDialling = true;
        emit({ kind: "dial", to: member });
      }
    }
  }

  /**
   * Dials the listed nodes one at a time, with growing pauses, to join their cluster without discovery. After an outage
   * of the registry, discovery can take half a minute to list them.
   */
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

  /**
   * Notes the result of a dial to a listed node.
   *
   * @returns whether the result was noted, which it is only for a dial by {@link dialAll}
   */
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

/**
 * Whether a listed node seems to have ended, because its address refuses or closes connections. That is no proof: a
 * firewall or a proxy can make a running node look the same.
 */
export function seemsEnded({ presence }: Predecessor): boolean {
  return presence === "refuses" || presence === "closes";
}

/** Whether a listed node has certainly ended: its port on this machine is free, or has a new process. */
export function hasEnded({ isNeighbour, presence }: Predecessor): boolean {
  return isNeighbour && (presence === "refuses" || presence === "replaced");
}

/**
 * Whether this node has tried to join a listed node, without success. Until it has tried all of them, a new process
 * does not conclude from a free lease of the formation that the cluster has gone. A first dial without a result counts
 * after `RESPONSE_MS`, because the listed node may have to ask its database before it responds.
 */
export function isTried({ dialledAt, isDialling, presence }: Predecessor, now: number): boolean {
  return presence === undefined ? isDialling && now >= dialledAt + RESPONSE_MS : presence !== "joined";
}
