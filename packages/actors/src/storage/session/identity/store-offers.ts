import { hashText } from "@rollcall/membership/internal";

/**
 * The name under which hosts gossip a database: the identity of the store, a dot, and a suffix. The suffix tells a
 * database from its copies, which have the same identity. Each host begins with a suffix of its own, and adopts that of
 * another host once that host has seen its write (`StoreProofs`).
 */
export type Tag = string;

/**
 * What a host gossips about its store for one type, so that all hosts can choose the same database. The hosts have
 * *settled* on a database when the choice is final, because one of them has wanted to load an actor.
 *
 * - `asking`: it cannot name its database yet.
 * - `offered`: it has the database `tag`, and has not settled on it yet.
 * - `used`: it has the database `tag`, and the hosts have settled on it.
 * - `differs`: it has another database than the hosts that have made an offer.
 * - `refused`: it cannot use `tag`, the database of the cluster. It names the tag so that the choice is remembered
 *   after the last host with that database has left. With `replacedBy`, the host has had that database, and now finds a
 *   store of this identity in its place.
 */
export type Offer =
  | { readonly kind: "asking" | "differs" }
  | { readonly kind: "offered" | "used" | "refused"; readonly tag: Tag; readonly replacedBy?: string | undefined };

function digestOf(text: string): string {
  const { high, low } = hashText(text);
  return `${(high >>> 0).toString(36)}-${(low >>> 0).toString(36)}`;
}

export const offersKey = (tenant: string): string => `$store.${tenant}`;

export const tagOf = (storeId: string, nodeId: string): Tag => `${storeId}.${digestOf(nodeId)}`;

export const storeIdOf = (tag: Tag): string => tag.slice(0, tag.indexOf("."));

/**
 * The name of the database that a host gossips and can use. Undefined if the host does not know its database yet, or
 * cannot use the cluster's.
 */
export const usableTagOf = (offer: Offer): Tag | undefined =>
  offer.kind === "offered" || offer.kind === "used" ? offer.tag : undefined;

export function formatOffer(offer: Offer): string {
  return "tag" in offer ? [offer.kind, offer.tag, offer.replacedBy].filter(Boolean).join(":") : offer.kind;
}

export function parseOffer(text: string): Offer {
  const [kind, tag, replacedBy] = text.split(":");
  return (tag === undefined ? { kind } : { kind, tag, replacedBy }) as Offer;
}

/**
 * Lets the cluster move on to a new database that has taken the place of its old one: turns each offer that names the
 * old database into a vote for the new one. A database counts as replaced only if a host that has had it says so, and
 * no host still has it. So one host with a wrong address cannot move the cluster while others have the database.
 */
export function afterReplacements(offers: readonly Offer[]): Offer[] {
  const successors = new Map<string, string>();
  for (const offer of offers) {
    if ("tag" in offer && offer.replacedBy !== undefined) successors.set(storeIdOf(offer.tag), offer.replacedBy);
  }
  for (const tag of offers.map(usableTagOf)) if (tag !== undefined) successors.delete(storeIdOf(tag));
  return offers.map((offer) => {
    const successor = "tag" in offer ? successors.get(storeIdOf(offer.tag)) : undefined;
    return successor === undefined ? offer : { kind: "refused", tag: tagOf(successor, "") };
  });
}

/**
 * Chooses the database of a type from the offers of its hosts: the one that most hosts have settled on. If no host has
 * settled yet, the oldest store wins, so that a store which a wrong address has just created does not.
 */
export function choose(offers: Iterable<Offer>): { readonly tag: Tag; readonly isSettled: boolean } | undefined {
  const tallies = new Map<Tag, { tag: Tag; settled: number; offered: number }>();
  for (const offer of offers) {
    if (!("tag" in offer)) continue;
    const tally = tallies.get(offer.tag) ?? { tag: offer.tag, settled: 0, offered: 0 };
    tallies.set(offer.tag, tally);
    tally[offer.kind === "offered" ? "offered" : "settled"]++;
  }
  const order = (one: string, other: string) => Number(one > other) - Number(one < other);
  const [best] = [...tallies.values()].sort(
    (one, other) =>
      other.settled - one.settled ||
      order(storeIdOf(one.tag), storeIdOf(other.tag)) ||
      other.offered - one.offered ||
      order(one.tag, other.tag),
  );
  return best && { tag: best.tag, isSettled: best.settled > 0 };
}
