import { DeadlineTimer } from "@rollcall/core";
import type { HostedActor, HostedGroup } from "./hosted-type.js";
import type { LockOwner } from "./session/shard-lock.js";
import type { StorageHost } from "./session/vitals.js";

/** How long the methods of a node that has lost its store may go on, in milliseconds. */
const HALT_AFTER_MS = 5_000;

/** Stops the actors of a type when the node loses the locks of their shards. */
export class TypeLocks implements LockOwner {
  readonly name: string;
  readonly #group: HostedGroup;
  readonly #isWaking: (actor: string) => boolean;
  readonly #halting: DeadlineTimer;

  /** @param isWaking whether an alarm waits for an actor */
  constructor(name: string, group: HostedGroup, isWaking: (actor: string) => boolean) {
    this.name = name;
    this.#group = group;
    this.#isWaking = isWaking;
    this.#halting = new DeadlineTimer(group.services.node.clock, () => {
      const actors = group.slots.flatMap((_, number) => this.#actorsOf(number));
      for (const actor of actors) if (actor.stored?.failure !== undefined) actor.halt();
    });
  }

  /** @internal */
  get host(): StorageHost | undefined {
    return this.#group.type.storage?.host?.();
  }

  /** @internal */
  get needsTenure(): boolean {
    return this.#group.slots[0]?.keepsSingleton === true;
  }

  demand(shard: number): "call" | "start" | "alarm" {
    if (this.#group.type.single !== undefined) return "start";
    const activations = [...(this.#group.slots[shard]?.residents ?? [])];
    return activations.some(([name, { cell }]) => cell.isQueried || cell.waiting > Number(this.#isWaking(name)))
      ? "call"
      : "alarm";
  }

  openSlots(): number[] {
    return this.#group.slots.map(({ isOpen }, number) => (isOpen ? number : -1)).filter((number) => number >= 0);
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

  standAside(isAside: boolean): void {
    const { services, slots: shards, type } = this.#group;
    if (isAside) {
      // Drop the instances at once. Streams and slow methods would delay the move, and their results are lost anyway.
      for (const number of shards.keys()) this.lost(number);
      this.#halting.ringAt(services.node.clock.now() + HALT_AFTER_MS);
    }
    type.storage?.standAside?.(isAside);
  }

  haltLoads(): void {
    const actors = this.#group.slots.flatMap((_, number) => this.#actorsOf(number));
    for (const actor of actors) if (actor.stored === undefined) actor.halt();
  }

  stop(): void {
    this.#halting.stop();
  }

  #actorsOf(shard: number): HostedActor[] {
    return [...(this.#group.slots[shard]?.residents.values() ?? [])];
  }
}
