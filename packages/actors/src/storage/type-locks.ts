import { DeadlineTimer } from "@rollcall/core/internal";
import type { HostedActor, HostedGroup } from "./hosted-type.js";
import type { Tenant } from "./session/shard-lock.js";
import type { StorageHost } from "./session/vitals.js";

/**
 * How long the methods in progress may go on after this node has left its keys to other hosts because it cannot use its
 * store, in milliseconds. Their instances are then given up.
 */
const HALT_AFTER_MS = 5_000;

/**
 * Stands for one type towards the store session, which holds the locks of the shards. It tells the session what waits
 * for a lock, and stops the type's actors when the node loses a lock or has to give it back.
 */
export class TypeLocks implements Tenant {
  readonly name: string;
  readonly #group: HostedGroup;
  readonly #isWaking: (actor: string) => boolean;
  readonly #halting: DeadlineTimer;

  /** @param isWaking whether an alarm of an actor is due: it waits for the actor, or is being handled */
  constructor(name: string, group: HostedGroup, isWaking: (actor: string) => boolean) {
    this.name = name;
    this.#group = group;
    this.#isWaking = isWaking;
    this.#halting = new DeadlineTimer(group.services.node.clock, () => {
      const actors = group.shards.flatMap((_, number) => this.#actorsOf(number));
      for (const actor of actors) if (actor.stored?.failure !== undefined) actor.halt();
    });
  }

  get host(): StorageHost | undefined {
    return this.#group.type.storage?.host?.();
  }

  get needsTenure(): boolean {
    return this.#group.shards[0]?.keepsSingleton === true;
  }

  demand(shard: number): "call" | "start" | "alarm" {
    if (this.#group.type.single !== undefined) return "start";
    const activations = [...(this.#group.shards[shard]?.activations ?? [])];
    return activations.some(([name, { cell }]) => cell.isQueried || cell.waiting > Number(this.#isWaking(name)))
      ? "call"
      : "alarm";
  }

  openShards(): number[] {
    return this.#group.shards.map(({ isOpen }, number) => (isOpen ? number : -1)).filter((number) => number >= 0);
  }

  isInUse(shard: number): boolean {
    return this.#group.shards[shard]?.isBlank === false;
  }

  lost(shard: number): void {
    for (const { stored } of this.#actorsOf(shard)) stored?.notOwned();
  }

  vacate(shard: number, isUrgent: boolean): void {
    for (const actor of this.#actorsOf(shard)) {
      if (isUrgent) actor.halt();
      else actor.passivate();
    }
  }

  setCordoned(isCordoned: boolean): void {
    const { services, shards, type } = this.#group;
    if (isCordoned) {
      // Drop the instances at once, because this node cannot use its store and leaves the keys to other hosts. Streams
      // and slow methods would delay the move, and their results are lost anyway.
      for (const number of shards.keys()) this.lost(number);
      this.#halting.ringAt(services.node.clock.now() + HALT_AFTER_MS);
    }
    type.storage?.setCordoned?.(isCordoned);
  }

  haltLoads(): void {
    const actors = this.#group.shards.flatMap((_, number) => this.#actorsOf(number));
    for (const actor of actors) if (actor.stored === undefined) actor.halt();
  }

  stop(): void {
    this.#halting.stop();
  }

  #actorsOf(shard: number): HostedActor[] {
    return [...(this.#group.shards[shard]?.activations.values() ?? [])];
  }
}
