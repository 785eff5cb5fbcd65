import { hashText } from "@rollcall/membership/internal";

/**
 * A database, as hosts name it: the identity of the store, a dot, and a lineage. Hosts with the same lineage have seen
 * each other's writes, which tells a database from its copies.
 */
export type Tag = string;

/** What a host advertises. `refused` keeps the tag of the cluster alive after its last user has left. */
export type Offer = { readonly kind: "asking" } | { readonly kind: "offered" | "used" | "refused"; readonly tag: Tag };

function digestOf(text: string): string {
  const { high, low } = hashText(text);
  return `${(high >>> 0).toString(36)}-${(low >>> 0).toString(36)}`;
}

export const offersKey = (owner: string): string => `$store.${owner}`;

export const tagOf = (storeId: string, nodeId: string): Tag => `${storeId}.${digestOf(nodeId)}`;

export const storeIdOf = (tag: Tag): string => tag.slice(0, tag.indexOf("."));

export const formatOffer = (offer: Offer): string => ("tag" in offer ? `${offer.kind}:${offer.tag}` : offer.kind);

export function parseOffer(text: string): Offer {
  const [kind, tag] = text.split(":");
  return (tag === undefined ? { kind } : { kind, tag }) as Offer;
}

/**
 * The database of a type: the one that most hosts have settled on. Before that, the oldest store, so that one which a
 * wrong address has just created does not win.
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
