import { type ConflatingChannel, conflatingChannel } from "@rollcall/core/internal";
import type { ActorRef } from "../../kernel/index.js";
import type { Registration } from "./registration-log.js";

type ToRef = (origin: string, registration: Registration) => ActorRef;

/** One registration under a key. */
export class RegisteredActor {
  /** The id of its node. */
  readonly origin: string;
  readonly registration: Registration;
  /** False once the registration has ended. */
  isListed = true;
  readonly #toRef: ToRef;
  #ref: ActorRef | undefined;

  constructor(origin: string, registration: Registration, toRef: ToRef) {
    this.origin = origin;
    this.registration = registration;
    this.#toRef = toRef;
  }

  get ref(): ActorRef {
    this.#ref ??= this.#toRef(this.origin, this.registration);
    return this.#ref;
  }
}

/** The actors registered under one key. The order is the same on all nodes that know the same registrations. */
export class KeyListing {
  readonly #toRef: ToRef;
  /** By the id of the node, and then by the number of the registration. */
  readonly #actors = new Map<string, Map<number, RegisteredActor>>();
  readonly #readers = new Set<ConflatingChannel<readonly ActorRef[]>>();
  #listing: readonly ActorRef[] | undefined;
  #names: ReadonlyMap<string, string> | undefined;

  constructor(toRef: ToRef) {
    this.#toRef = toRef;
  }

  get isUnused(): boolean {
    return this.#actors.size === 0 && this.#readers.size === 0;
  }

  add(origin: string, registration: Registration): RegisteredActor {
    this.#listing = this.#names = undefined;
    return this.#actors
      .getOrInsertComputed(origin, () => new Map())
      .getOrInsert(registration.number, new RegisteredActor(origin, registration, this.#toRef));
  }

  remove(origin: string, { number }: Registration): RegisteredActor | undefined {
    const ofNode = this.#actors.get(origin);
    const actor = ofNode?.get(number);
    if (ofNode === undefined || actor === undefined) return undefined;
    actor.isListed = false;
    ofNode.delete(number);
    if (ofNode.size === 0) this.#actors.delete(origin);
    this.#listing = this.#names = undefined;
    return actor;
  }

  /** Sorted by node, then by time. The registrations of a node are nearly in order, so that takes one pass. */
  get actors(): readonly RegisteredActor[] {
    const ofNode = (origin: string) =>
      [...(this.#actors.get(origin)?.values() ?? [])].sort((a, b) => a.registration.number - b.registration.number);
    return ([] as RegisteredActor[]).concat(...this.origins.map(ofNode));
  }

  /** The references of {@link actors}. The same array until something changes. */
  get listing(): readonly ActorRef[] {
    this.#listing ??= Object.freeze(this.actors.map(({ ref }) => ref));
    return this.#listing;
  }

  /** Sorted ids of the nodes that have registrations under the key. */
  get origins(): readonly string[] {
    return [...this.#actors.keys()].sort();
  }

  /** The last registered name of each node. */
  get names(): ReadonlyMap<string, string> {
    this.#names ??= new Map(this.actors.map(({ origin, registration }) => [origin, registration.actor]));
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
