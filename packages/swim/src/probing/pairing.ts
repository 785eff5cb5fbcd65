import { STATUS } from "../messages/message.js";
import type { Member } from "../state/member.js";
import type { Members } from "../state/members.js";

/** A member that this node and that checks this node in one round. */
export interface Partner {
  readonly member: Member;
  /** Whether this node sends the ping. Otherwise the member does. */
  readonly isOurs: boolean;
}

/**
 * Who checks whom. In each round the reachable nodes form pairs, and each node meets every other one before any pair
 * repeats (the circle method for round-robin tournaments). Nodes with the same view of the members compute the same
 * pairs. If the number of nodes is odd, one pair has a third node.
 */
export class Pairing {
  readonly #self: Member;
  readonly #members: Members;
  /** All reachable nodes by id, with this one. `undefined` after a change. */
  #order: readonly Member[] | undefined;

  constructor(self: Member, members: Members) {
    this.#self = self;
    this.#members = members;
  }

  /** Number of reachable nodes. */
  get size(): number {
    return this.#reachable().length;
  }

  /** The members or their reachability have changed. */
  reset(): void {
    this.#order = undefined;
  }

  partners(round: number): Partner[] {
    const nodes = this.#reachable();
    const own = nodes.indexOf(this.#self);
    return opponents(own, nodes.length, round).map((index) => ({
      member: nodes[index] as Member,
      // Each node pings half of the others, and always the same ones. If a node answers on one connection and pings on
      // the next occasion, Linux acknowledges the ping in a packet of its own instead of with the answer.
      isOurs: own < index === ((own + index) % 2 === 1),
    }));
  }

  /**
   * The partners on the ring of all reachable nodes: the next node in one round, and the previous one in the other. A change
   * of the members gives only two nodes a new neighbour.
   */
  neighbours(round: number): Partner[] {
    const nodes = this.#reachable();
    if (nodes.length < 2) return [];
    const own = nodes.indexOf(this.#self);
    const [previous, next] = [(own + nodes.length - 1) % nodes.length, (own + 1) % nodes.length];
    const pings = (index: number) => (index + round) % 2 === 0;
    return [
      ...(pings(own) ? [{ member: nodes[next] as Member, isOurs: true }] : []),
      ...(pings(previous) ? [{ member: nodes[previous] as Member, isOurs: false }] : []),
    ];
  }

  #reachable(): readonly Member[] {
    this.#order ??= [this.#self, ...this.#members]
      .filter(({ status }) => status !== STATUS.unreachable)
      .sort((a, b) => (a.id < b.id ? -1 : 1));
    return this.#order;
  }
}

/** The indexes that one of `count` nodes meets in a round: one, or sometimes two if `count` is odd. */
export function opponents(own: number, count: number, round: number): number[] {
  if (count < 2) return [];
  // Two nodes meet if the sum of their indexes is the round, modulo an odd number. One node would meet itself.
  const modulus = count % 2 === 0 ? count - 1 : count;
  const single = ((round % modulus) * ((modulus + 1) / 2)) % modulus;
  const other = (((round - own) % modulus) + modulus) % modulus;
  if (modulus < count) {
    if (own === modulus) return [single];
    return [own === single ? modulus : other];
  }
  const neighbour = (single + 1) % count;
  if (own === single) return [neighbour];
  return own === neighbour ? [other, single] : [other];
}
