import type { ActorServices } from "../../kernel/index.js";
import { type HandoverStates, packSingle } from "../../sharding/index.js";

/** The state of a singleton, as a part of a grant. */
export interface GrantedState {
  readonly generation: number;
  readonly value: unknown;
}

/**
 * Only for nodes of 3a93563f: receives the states that they put into a grant. They do that if they have no association
 * with the claimant, and keep no copy to fetch.
 */
export class GrantedStates {
  readonly #services: ActorServices;
  readonly #states: HandoverStates;
  /** Generations of the last states that were received, by name. */
  readonly #received = new Map<string, number>();

  constructor(services: ActorServices, states: HandoverStates) {
    this.#services = services;
    this.#states = states;
  }

  /** Keeps a state unless it is out of date. @param newest the highest generation that this node knows */
  receive(name: string, { generation, value }: GrantedState, newest: number): void {
    // The sender repeats the state in its grants even if other instances have run since. With fences, claims raise the
    // generation too, so only a state that this node has received before is out of date.
    const following = (this.#received.get(name) ?? -1) + 1;
    if (generation < (this.#services.node.fences === undefined ? newest : Math.min(newest, following))) return;
    this.#received.set(name, generation);
    this.#states.keep(name, { generation, bytes: packSingle(this.#services, value) });
  }
}
