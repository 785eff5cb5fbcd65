import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { EntityHooks } from "@rollcall/entities";

/** Identifies a call by its caller and a number, which increases with every call of that caller. */
export interface CallId {
  readonly caller: string;
  readonly call: number;
}

/** The answer to a call, with what the caller needs to verify that it is its own. */
export type Answer = [key: string, caller: string, call: number, count: number];

/** What the entities of a simulation report. */
export interface TallyObserver {
  created(system: ClusterSystem, key: string): void;
  /** @param count the state that the entity received */
  activated(system: ClusterSystem, key: string, count: number | undefined): void;
  /** @param count the state that the entity hands over */
  passivated(system: ClusterSystem, key: string, count: number): void;
  stopped(system: ClusterSystem, key: string): void;
  /** @param count the number that the entity returns */
  handled(system: ClusterSystem, key: string, id: CallId, count: number): void;
  /** Resolves after a random time, to simulate work. Undefined if there is none. */
  work(system: ClusterSystem): Promise<void> | undefined;
}

/** An entity stops by itself after this many calls. */
const CALLS = 20;

/** An entity that counts its calls, and hands over the count. */
export class Tally extends DistributedActor.with("next") implements EntityHooks<number> {
  readonly #key: string;
  readonly #system: ClusterSystem;
  readonly #observer: TallyObserver;
  #count = 0;

  constructor(key: string, system: ClusterSystem, observer: TallyObserver) {
    super();
    this.#key = key;
    this.#system = system;
    this.#observer = observer;
    observer.created(system, key);
  }

  async next(caller: string, call: number): Promise<Answer> {
    const count = ++this.#count;
    this.#observer.handled(this.#system, this.#key, { caller, call }, count);
    await this.#observer.work(this.#system);
    // Its next instance goes on with the count.
    if (count % CALLS === 0) void this.context.stop();
    return [this.#key, caller, call, count];
  }

  async onActivate(count: number | undefined): Promise<void> {
    await this.#observer.work(this.#system);
    this.#count = count ?? 0;
    this.#observer.activated(this.#system, this.#key, count);
  }

  async onPassivate(): Promise<number> {
    await this.#observer.work(this.#system);
    this.#observer.passivated(this.#system, this.#key, this.#count);
    return this.#count;
  }

  override onStop(): void {
    this.#observer.stopped(this.#system, this.#key);
  }
}
