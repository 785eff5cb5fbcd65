import { hashText } from "@rollcall/membership/internal";

export function hashOf(text: string): number {
  return hashText(text).low | 0;
}

/** Rendezvous hashing: when an actor comes or goes, only its own keys move. */
export function highest<Actor extends { readonly hash: number; readonly id: object }>(
  actors: Iterable<Actor>,
  key: number,
  tried?: ReadonlySet<Actor>,
) {
  let best: Actor | undefined;
  let bestWeight = 0;
  for (const actor of actors) {
    const mixed = Math.imul(actor.hash ^ key, 0x85ebca6b);
    const weight = Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35);
    if ((best !== undefined && weight < bestWeight) || tried?.has(actor)) continue;
    // Two hashes can be equal, and nodes learn of the actors in different orders.
    if (best !== undefined && weight === bestWeight && String(actor.id) > String(best.id)) continue;
    best = actor;
    bestWeight = weight;
  }
  return best;
}
