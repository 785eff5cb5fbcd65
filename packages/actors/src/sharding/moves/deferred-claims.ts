import type { ActorServices } from "../../kernel/index.js";
import type { ClaimMessage } from "../grants/claim.js";
import { willLeave } from "../hosts/host-tags.js";

interface ClaimedShard {
  readonly activations: ReadonlyMap<string, { readonly holdsState: boolean }>;
  readonly states: { readonly isEmpty: boolean };
}

interface LeavingGroup {
  readonly services: ActorServices;
  readonly shards: readonly ClaimedShard[];
  receive(from: string, messages: readonly (readonly [shard: number, ClaimMessage])[]): void;
}

/**
 * Lets a node that shuts down accept one claim for many shards of a stored type, and stop those shards one at a time in
 * the background. Normally an owner asks for a separate claim for each shard with actors, so that the next owner can
 * pace the moves. But if the store has the whole state, the next owner has nothing to fetch or start, and separate
 * claims would only add messages. The next owner still claims a single shard when a call waits for that shard.
 */
export class DeferredClaims {
  readonly #group: LeavingGroup;
  readonly #latest = new Map<number, readonly [from: string, ClaimMessage]>();

  constructor(group: LeavingGroup) {
    this.#group = group;
  }

  /**
   * Receives another node's claim. If this node is shutting down and the claim is a bulk claim (no call waits for it),
   * queues a background step to give up each shard whose actors have their whole state in the store.
   *
   * @returns the other shards, for which the group has to handle the claim now
   */
  take(from: string, claim: ClaimMessage, numbers: readonly number[]): readonly number[] {
    const { services } = this.#group;
    const { member, self } = services.node;
    if (claim.active || !(member(self.id)?.status === "leaving" || willLeave(services, self.id))) return numbers;
    const single = [from, { ...claim, shards: undefined }] as const;
    const others: number[] = [];
    for (const number of numbers) {
      const isWaiting = this.#latest.has(number);
      if (claim.shards !== undefined && (isWaiting || hasOnlyStoredStates(this.#group.shards[number]))) {
        this.#latest.set(number, single);
        if (!isWaiting) this.#group.services.shared.backgroundSteps.add(this.#group, () => this.#handle(number));
      } else {
        this.#latest.delete(number);
        others.push(number);
      }
    }
    return others;
  }

  #handle(number: number): void {
    const latest = this.#latest.get(number);
    this.#latest.delete(number);
    if (latest !== undefined) this.#group.receive(latest[0], [[number, latest[1]]]);
  }
}

function hasOnlyStoredStates(shard: ClaimedShard | undefined): boolean {
  if (shard === undefined || shard.activations.size === 0 || !shard.states.isEmpty) return false;
  return ![...shard.activations.values()].some(({ holdsState }) => holdsState);
}
