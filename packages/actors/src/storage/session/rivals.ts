import type { ActorRuntimeContext } from "../../kernel/index.js";
import { rareWarnings, WARN_EVERY_MS, type WarnRarely } from "../io/rare-warnings.js";

/** After another cluster was seen to use the store, it counts as running for this long, in milliseconds. */
export const RIVAL_MS = 600_000;
/**
 * The least time between two polls of the store for alarms that another cluster or a person has stored, in
 * milliseconds. `inUse` applies while the node runs stored actors, or another cluster may exist, and `idle` otherwise.
 * `inUse` is a little less than the interval at which a type calls `isPollDue`, so that no turn is just missed.
 */
const POLL_MS = { inUse: 4_900, idle: 3_600_000 };

/**
 * What a node knows of other clusters that use its store, such as the other side of a partition. It warns of them, and
 * decides how often to look for the alarms that they may have stored.
 */
export class Rivals {
  seenAt = -Infinity;
  readonly #node: ActorRuntimeContext;
  readonly #store: { readonly name: string };
  readonly #warnRarely: WarnRarely;
  #polledAt = -Infinity;
  /**
   * When another cluster may last have stored an alarm. Each type polls the store once more after that, so that it
   * misses none.
   */
  #sharedAt = -Infinity;

  constructor(node: ActorRuntimeContext, store: { readonly name: string }) {
    this.#node = node;
    this.#warnRarely = rareWarnings(node);
    this.#store = store;
  }

  get wasSeenLately(): boolean {
    return this.#node.clock.now() < this.seenAt + WARN_EVERY_MS;
  }

  mayExist(): boolean {
    return this.#node.guard().mayHaveRival || this.#node.clock.now() < this.seenAt + RIVAL_MS;
  }

  /**
   * Whether a type, which has last polled at `askedAt`, should look for alarms that another cluster or a person has
   * stored. The types take turns. A node without stored actors hardly looks at all, so that a database which suspends
   * itself while idle can do so.
   */
  isPollDue(askedAt: number, types: number, hasActors: boolean): boolean {
    const now = this.#node.clock.now();
    if (this.mayExist()) this.#sharedAt = now;
    // Also use the short interval if the type has not polled since another cluster may last have stored an alarm, so
    // that it finds that alarm soon.
    const isInUse = hasActors || askedAt < this.#sharedAt + POLL_MS.inUse;
    const everyMs = isInUse ? POLL_MS.inUse * types : POLL_MS.idle;
    if (now < askedAt + everyMs || now < this.#polledAt + POLL_MS.inUse) return false;
    this.#polledAt = now;
    return true;
  }

  note(other: string | undefined): void {
    this.seenAt = this.#node.clock.now();
    const advice = "Expect this in a partition; otherwise, look for a second cluster of the same name";
    const details = { store: this.#store.name, ...(other !== undefined && { other }) };
    this.#warnRarely(
      details,
      `a node that is no member uses the same keys, and only one side can have each. ${advice}`,
    );
  }
}
