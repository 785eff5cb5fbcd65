import type { UniqueNode } from "@rollcall/membership/internal";
import { hashText } from "@rollcall/membership/internal";

/** A node that can own entities of a type. */
export interface EntityNode {
  readonly node: UniqueNode;
  /** Its share of the entities, compared with the other nodes. */
  readonly capacity: number;
  /** Where it runs, as it says itself. */
  readonly zone: string | undefined;
  /** Its `settings.node.version`. */
  readonly version?: string | undefined;
  /**
   * An unsigned 32-bit number to hash instead of the address. In a rolling update, a new node inherits the seat of the
   * node that it replaces. Default: a hash of the address.
   */
  readonly seat?: number;
  /** Whether it is a spare: it has another version than the owners, and should own nothing until it inherits a seat. */
  readonly isWaiting?: boolean;
}

/**
 * Assigns shards to nodes. Every node computes it for itself, and all must come to the same result. So use the same
 * placement on all nodes, and no clock, random numbers or stored state.
 *
 * If `choose` throws, the node logs the error, and `rendezvous()` decides. A node whose placement has another name than
 * that of the oldest host owns nothing. It logs an error, and its calls wait.
 *
 * This placement prefers one zone:
 *
 *     const evenly = rendezvous();
 *     const inFrankfurt: Placement = {
 *       name: "frankfurt-first",
 *       choose(shard, nodes) {
 *         const preferred = nodes.filter(({ zone }) => zone === "frankfurt");
 *         return evenly.choose(shard, preferred.length > 0 ? preferred : nodes);
 *       },
 *     };
 */
export interface Placement {
  /** For `explain()`, and to notice nodes with another placement: letters, digits and `_ -`. */
  readonly name: string;
  /**
   * @param shard from 0 to 1,023
   * @param nodes those that are up and host the type, sorted by address; never empty
   */
  choose(shard: number, nodes: readonly EntityNode[]): EntityNode;
}

/**
 * Assigns each shard to the node with the highest score, which depends on the shard, the seat and the capacity of
 * the node (weighted rendezvous hashing). When a node comes or goes, only the shards that it gets or had will move.
 * A waiting node gets shards only if all nodes wait.
 */
export function rendezvous(): Placement {
  const hashes = new Map<string, number>();
  return {
    name: "rendezvous",
    choose(shard, nodes) {
      let best = nodes[0] as EntityNode;
      let highest = Number.NEGATIVE_INFINITY;
      const skipsWaiting = nodes.some(({ isWaiting }) => !isWaiting);
      for (const each of nodes) {
        if (skipsWaiting && each.isWaiting) continue;
        const { address } = each.node;
        let hash = each.seat ?? hashes.get(address);
        if (hash === undefined) {
          // Bound the cache, in which the addresses of former nodes would add up.
          if (hashes.size > 10_000) hashes.clear();
          hash = hashText(address).low;
          hashes.set(address, hash);
        }
        const score = each.capacity / -Math.log(mix(hash ^ Math.imul(shard + 1, 0x9e3779b1)));
        if (score <= highest) continue;
        highest = score;
        best = each;
      }
      return best;
    },
  };
}

export const DEFAULT_PLACEMENT = rendezvous();

/** A number between 0 and 1, exclusive, that depends on all bits of the hash (the finalizer of MurmurHash3). */
function mix(hash: number): number {
  let mixed = hash ^ (hash >>> 16);
  mixed = Math.imul(mixed, 0x85ebca6b);
  mixed ^= mixed >>> 13;
  mixed = Math.imul(mixed, 0xc2b2ae35);
  mixed ^= mixed >>> 16;
  return ((mixed >>> 0) + 0.5) / 0x1_0000_0000;
}
