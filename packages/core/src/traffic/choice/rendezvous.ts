import { hashText } from "../../runtime/hash.js";

/** What a key can belong to. */
export interface Hashed {
  /** From {@link hashOf}. */
  readonly hash: number;
  readonly weight: number;
  /** If two members have the same hash, their ids decide between them, compared as strings. */
  readonly id: unknown;
}

/** Clients of all releases have to agree, so neither this function nor {@link highest} may change its results. */
export function hashOf(text: string): number {
  return hashText(text).low | 0;
}

/** Rendezvous hashing: when a member comes, goes or changes its weight, keys move only to it or from it. */
export function highest<Member extends Hashed>(
  members: Iterable<Member | undefined>,
  key: number,
  isAllowed?: (member: Member) => boolean,
): Member | undefined {
  let best: Member | undefined;
  let bestDraw = 0;
  for (const member of members) {
    if (member === undefined) continue;
    const draw = drawOf(member.hash, key);
    if (best !== undefined) {
      const lead = member.weight === best.weight ? draw - bestDraw : scoreOf(member, draw) - scoreOf(best, bestDraw);
      // Two hashes can be equal, and clients learn of the members in different orders.
      if (lead < 0 || (lead === 0 && String(member.id) > String(best.id))) continue;
    }
    if (isAllowed?.(member) === false) continue;
    best = member;
    bestDraw = draw;
  }
  return best;
}

/** Finds what {@link highest} finds, but from dense arrays, because reading a thousand objects would cost a tenth of a `fetch`. */
export class KeyTable<Member extends Hashed> {
  /** One for each weight. The members are in the order in which they win if their hashes are equal. */
  readonly #groups: { readonly members: readonly Member[]; readonly hashes: Int32Array }[];

  constructor(all: readonly Member[]) {
    const sorted = all.toSorted((a, b) => (String(a.id) < String(b.id) ? -1 : 1));
    const groups = Map.groupBy(sorted, ({ weight }) => weight).values();
    this.#groups = Array.from(groups, (members) => ({ members, hashes: Int32Array.from(members, ({ hash }) => hash) }));
  }

  highest(key: number): Member | undefined {
    return highest(
      this.#groups.map(({ hashes, members }) => members[indexOfHighest(hashes, key)]),
      key,
    );
  }
}

function indexOfHighest(hashes: Int32Array, key: number): number {
  let best = 0;
  let bestDraw = drawOf(hashes[0] as number, key);
  for (let at = 1; at < hashes.length; at++) {
    const draw = drawOf(hashes[at] as number, key);
    if (draw <= bestDraw) continue;
    best = at;
    bestDraw = draw;
  }
  return best;
}

function drawOf(hash: number, key: number): number {
  const mixed = Math.imul(hash ^ key, 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35);
}

/** Spreads the hashes evenly between 0 and 1, without these two. */
export function fractionOf(hash: number): number {
  return (hash + 2 ** 31 + 0.5) / 2 ** 32;
}

/** Each member has the highest score for a share of the keys that equals its share of the weights. */
function scoreOf({ weight }: Hashed, draw: number): number {
  return Math.log(fractionOf(draw)) / weight;
}
