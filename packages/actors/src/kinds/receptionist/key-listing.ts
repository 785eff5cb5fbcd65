import { type ConflatingChannel, conflatingChannel } from "@rollcall/core";
import type { ActorRef } from "../../kernel/index.js";
import type { Registration } from "./registration-log.js";

interface RegisteredActor {
  /** The id of its node. */
  readonly origin: string;
  readonly registration: Registration;
  /** Created when it is first listed. */
  ref: ActorRef | undefined;
}

/** The actors registered under one key. The order is the same on all nodes that know the same registrations. */
export class KeyListing {
  readonly #toRef: (origin: string, registration: Registration) => ActorRef;
  readonly #actors = new Map<string, RegisteredActor>();
  readonly #readers = new Set<ConflatingChannel<readonly ActorRef[]>>();
  #listing: readonly ActorRef[] | undefined;
  #names: ReadonlyMap<string, string> | undefined;

  constructor(toRef: (origin: string, registration: Registration) => ActorRef) {
    this.#toRef = toRef;
  }

  get isUnused(): boolean {
    return this.#actors.size === 0 && this.#readers.size === 0;
  }

  add(origin: string, registration: Registration): void {
    this.#actors.set(placeOf(origin, registration), { origin, registration, ref: undefined });
    this.#listing = this.#names = undefined;
  }

  remove(origin: string, registration: Registration): void {
    this.#actors.delete(placeOf(origin, registration));
    this.#listing = this.#names = undefined;
  }

  /** All registered actors. The same array until something changes. */
  get listing(): readonly ActorRef[] {
    if (this.#listing !== undefined) return this.#listing;
    const actors = [...this.#actors].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, actor]) => actor);
    for (const actor of actors) actor.ref ??= this.#toRef(actor.origin, actor.registration);
    this.#listing = Object.freeze(actors.map(({ ref }) => ref as ActorRef));
    return this.#listing;
  }

  /** Sorted ids of the nodes that have registrations under the key. */
  get origins(): readonly string[] {
    return [...new Set([...this.#actors.values()].map(({ origin }) => origin))].sort();
  }

  /** The last registered name of each node. */
  get names(): ReadonlyMap<string, string> {
    this.#names ??= new Map([...this.#actors.values()].map(({ origin, registration }) => [origin, registration.actor]));
    return this.#names;
  }

  /** Yields the listing now and after each change. A slow reader gets the newest one only. */
  read(onEnd: () => void): ConflatingChannel<readonly ActorRef[]> {
    const reader = conflatingChannel<readonly ActorRef[]>(Object.is, () => {
      this.#readers.delete(reader);
      onEnd();
    });
    this.#readers.add(reader);
    reader.push(this.listing);
    return reader;
  }

  /** Must be called after a change is complete. */
  notify(): void {
    for (const reader of this.#readers) reader.push(this.listing);
  }

  end(): void {
    for (const reader of [...this.#readers]) reader.end();
  }
}

/** Sorts registrations by node, then by time. */
function placeOf(origin: string, { number }: Registration): string {
  return `${origin} ${String(number).padStart(16, "0")}`;
}
