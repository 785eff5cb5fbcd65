import type { Member } from "@rollcall/membership/internal";
import { hashText } from "@rollcall/membership/internal";
import type { EntityNode } from "./placement.js";

/** How long a vacant seat is kept for a spare that has not yet advertised it. */
const VACANCY_MS = 2_000;

/** What a host advertises: the number of its seat, `spare` while it waits, or nothing for the seat of its address. */
export type SeatTag = number | "spare" | undefined;

export interface Host {
  readonly member: Member;
  readonly capacity: number;
  readonly zone: string | undefined;
  readonly seatTag: SeatTag;
}

export type PlacedNode = EntityNode & { readonly seat: number; readonly isWaiting: boolean };

export interface SeatPlan {
  /** In the order of the hosts. */
  readonly nodes: readonly PlacedNode[];
  /** When the plan has to be made again, because it counts on a spare that has not advertised its seat. */
  readonly expiresAt: number;
}

interface Vacancy {
  readonly leaver: Host;
  /** Ids of the nodes that know of the vacancy. A later node does not, and would never take the seat. */
  readonly witnesses: ReadonlySet<string>;
  readonly expiresAt: number;
}

/** The seat of a node that has inherited none. */
export function seatOfAddress(address: string): number {
  return hashText(address).low >>> 0;
}

/**
 * Gives each host of a type a seat: the number that the placement hashes. A host of another version waits as a spare,
 * and takes the seat of the next host that goes, so only the keys of that host move.
 *
 * Every node assigns a vacant seat at once, from its own memory, and the successor then advertises it. The memory
 * expires, so the result depends on the tags alone after {@link VACANCY_MS}, and is then the same on all nodes.
 *
 * - If an old host stops before a new host starts, or if the cluster shrinks, no spare exists. The keys of that host
 *   then spread over all hosts, and can move again.
 * - If the cluster grows, the remaining spares take their shares when the last old host has gone.
 * - After a rollback half way, only the keys that have reached the new version move again.
 */
export class Seating {
  readonly #selfId: string;
  #seated: ReadonlyMap<Host, number> = new Map();
  #hostIds: readonly string[] = [];
  /**
   * The vacancies by seat. A taken seat stays listed: if two spares take the same seat, the loser needs the other seat.
   */
  readonly #vacancies = new Map<number, Vacancy>();

  constructor(selfId: string) {
    this.#selfId = selfId;
  }

  /**
   * Must be called with all hosts that are up, after each change.
   *
   * @param resting ids of further hosts, whose seats do not become vacant
   */
  review(hosts: readonly Host[], now: number, resting: ReadonlySet<string> = new Set()): SeatPlan {
    const ids = new Set(hosts.map(({ member }) => member.node.id));
    for (const [seat, { expiresAt }] of this.#vacancies) if (expiresAt <= now) this.#vacancies.delete(seat);
    for (const [leaver, seat] of this.#seated) {
      if (ids.has(leaver.member.node.id) || resting.has(leaver.member.node.id)) continue;
      const witnesses = new Set([this.#selfId, ...this.#hostIds]);
      this.#vacancies.set(seat, { leaver, witnesses, expiresAt: now + VACANCY_MS });
    }
    const { seated, ...plan } = this.#assign(hosts);
    const kept = [...this.#seated].filter(([{ member }]) => resting.has(member.node.id));
    this.#seated = new Map([...seated, ...kept]);
    this.#hostIds = [...ids];
    return plan;
  }

  /** Where a node would sit if it joined these hosts. */
  preview(hosts: readonly Host[], joiner: Host): PlacedNode {
    const kept = [...this.#seated].find(([{ member }]) => member.node.id === joiner.member.node.id)?.[1];
    // A host that returns from resting takes no keys back from a later version, which may have migrated their records.
    const isLater = (host: Host) =>
      host.seatTag !== "spare" && differInVersion(host, joiner) && byAge(joiner, host) < 0;
    const seatTag = kept === undefined || hosts.some(isLater) ? joiner.seatTag : kept;
    return this.#assign([{ ...joiner, seatTag }, ...hosts]).nodes[0] as PlacedNode;
  }

  #assign(hosts: readonly Host[]): SeatPlan & { readonly seated: ReadonlyMap<Host, number> } {
    const oldestFirst = hosts.toSorted(byAge);
    const seated = taggedSeats(oldestFirst);
    const taken = new Set(seated.values());
    const spares = () => oldestFirst.filter((host) => !seated.has(host)).reverse();
    const sit = (host: Host, seat: number) => {
      seated.set(host, seat);
      taken.add(seat);
    };
    const ownSeat = ({ member: { node } }: Host) => {
      const seat = seatOfAddress(node.address);
      return taken.has(seat) ? hashText(node.id).low >>> 0 : seat;
    };

    let expiresAt = Number.POSITIVE_INFINITY;
    const vacancies = [...this.#vacancies].sort(([, a], [, b]) => byAge(a.leaver, b.leaver));
    for (const [seat, vacancy] of vacancies) {
      const successor = taken.has(seat) ? undefined : successorOf(vacancy, spares());
      if (successor === undefined) continue;
      sit(successor, seat);
      expiresAt = Math.min(expiresAt, vacancy.expiresAt);
    }
    for (const spare of spares()) {
      if (![...seated.keys()].some((host) => differInVersion(host, spare))) sit(spare, ownSeat(spare));
    }

    const nodes = hosts.map((host) => {
      const { capacity, member, zone } = host;
      const seat = seated.get(host) ?? ownSeat(host);
      return { node: member.node, capacity, zone, version: versionOf(host), seat, isWaiting: !seated.has(host) };
    });
    return { nodes, expiresAt, seated };
  }
}

/** The seats that hosts advertise. Of two hosts with the same seat, the younger one counts as a spare. */
function taggedSeats(oldestFirst: readonly Host[]): Map<Host, number> {
  const seated = new Map<Host, number>();
  const holders = new Map<number, Host>();
  for (const host of oldestFirst) {
    if (host.seatTag === "spare") continue;
    const seat = host.seatTag ?? seatOfAddress(host.member.node.address);
    const holder = holders.get(seat);
    // Two hosts that advertise no seat both keep the seat of their address, even if their addresses have the same hash.
    if (holder !== undefined && (holder.seatTag ?? host.seatTag) !== undefined) continue;
    holders.set(seat, host);
    seated.set(host, seat);
  }
  return seated;
}

/** Prefers a reachable spare, then another version than the leaver's, the newest version, and the leaver's zone. */
function successorOf({ leaver, witnesses }: Vacancy, youngestFirst: readonly Host[]): Host | undefined {
  let successors = youngestFirst.filter(({ member }) => witnesses.has(member.node.id));
  const prefer = (fits: (host: Host) => boolean) => {
    if (successors.some(fits)) successors = successors.filter(fits);
  };
  prefer(({ member }) => member.reachability === "reachable");
  prefer((host) => differInVersion(host, leaver));
  const newest = successors[0]?.member.attributes?.version;
  prefer((host) => versionOf(host) === newest);
  prefer(({ zone }) => zone === leaver.zone);
  return successors[0];
}

function versionOf({ member }: Host): string | undefined {
  return member.attributes?.version;
}

/** False if a host has no version. */
function differInVersion(one: Host, other: Host): boolean {
  return versionOf(one) !== undefined && versionOf(other) !== undefined && versionOf(one) !== versionOf(other);
}

/**
 * Orders hosts from oldest to youngest. The id breaks ties: after a merge, two members can have the same `upNumber`.
 */
function byAge({ member: one }: Host, { member: other }: Host): number {
  return one.upNumber - other.upNumber || (one.node.id < other.node.id ? -1 : 1);
}
