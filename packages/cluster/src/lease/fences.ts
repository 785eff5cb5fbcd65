import type { FenceFloor, FenceSource } from "@rollcall/actors/api/internal";
import type { Clock, Random } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { DeadlineTimer, describeWithCauses, exponentialBackoff } from "@rollcall/core/internal";
import type { Lease } from "@rollcall/core/lease";
import type { ClusterChange, Logger } from "@rollcall/membership/internal";
import { guardedAcquire, guardedRelease } from "@rollcall/membership/internal";

/** How many owners can follow each other between two tokens. */
const RANGE = 2 ** 20;
/** How long singletons and entities wait for the registry before they start without a fence, in milliseconds. */
const PATIENCE_MS = 2_000;
const RETRY = exponentialBackoff({ initialMs: 100, maxMs: PATIENCE_MS });

export interface FencesContext {
  readonly lease: Lease;
  readonly key: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * The numbers that fences have to exceed. Members tell each other the fences of owners. Only what a node cannot know from
 * them needs a new token of the registry: who owned something before it began to host, and on the other side of a
 * partition.
 */
export class Fences implements FenceSource {
  /** Why the last request failed, as long as a token is needed. */
  problem: string | undefined;
  readonly #context: FencesContext;
  readonly #listeners: (() => void)[] = [];
  readonly #stopping = new AbortController();
  /** Number of times that a new token was needed, and that number when the last one was requested. */
  #needed = 0;
  #known = 0;
  #floor = 0;
  #downs = 0;
  /** Callers of {@link raise}. Aborting one ends its wait. */
  readonly #raising = new Set<AbortController>();
  /** Set while owners wait for the registry. */
  readonly #patience: DeadlineTimer;
  #isAsking = false;

  constructor(context: FencesContext) {
    this.#context = context;
    this.#patience = new DeadlineTimer(context.clock, () => this.#report());
  }

  readonly floor = (): FenceFloor => {
    if (this.#known === this.#needed) return this.#floor;
    return this.#patience.at < Infinity ? "pending" : undefined;
  };

  readonly renew = (): void => {
    const { clock } = this.#context;
    if (this.#known === this.#needed) this.#patience.ringAt(clock.now() + PATIENCE_MS);
    this.#needed++;
    if (!this.#isAsking) void this.#ask();
  };

  readonly downs = (): number => this.#downs;

  readonly raise = async (): Promise<void> => {
    if (this.#stopping.signal.aborted) return;
    const caller = new AbortController();
    this.#raising.add(caller);
    if (!this.#isAsking) void this.#ask();
    await sleep(this.#context.clock, PATIENCE_MS, caller.signal);
    this.#raising.delete(caller);
  };

  readonly onChange = (listener: () => void): void => {
    this.#listeners.push(listener);
  };

  /** Must be called before the actors learn of the change. */
  changed(change: ClusterChange): void {
    if (this.#needed === 0 || change.kind !== "membership" || change.to !== "down") return;
    // A node that leaves by itself has ended its work. Any other one may go on, behind a broken network.
    if (change.from === "leaving" && change.member.reachability !== "unreachable") return;
    this.#downs++;
    this.renew();
  }

  stop(): void {
    this.#stopping.abort();
    this.#patience.stop();
    for (const caller of this.#raising) caller.abort();
  }

  async #ask(): Promise<void> {
    const { clock, key, lease, logger, random } = this.#context;
    const { signal } = this.#stopping;
    this.#isAsking = true;
    for (let failures = 0; (this.#known < this.#needed || this.#raising.size > 0) && !signal.aborted;) {
      const needed = this.#needed;
      const raising = [...this.#raising];
      try {
        // The same owner on all nodes: it gets the key at once, and each time a higher token.
        const held = await guardedAcquire(this.#context, key, { owner: "fences", signal });
        if (held !== undefined) {
          void guardedRelease(this.#context, held);
          if (!Number.isSafeInteger((held.token + 1) * RANGE))
            throw new RangeError(`the token ${held.token} is too high`);
          this.#floor = Math.max(this.#floor, held.token * RANGE);
          const wasBehind = this.#known < needed;
          this.#known = needed;
          if (wasBehind && this.#known === this.#needed) this.#settle();
          failures = 0;
          for (const caller of raising) if (this.#raising.delete(caller)) caller.abort();
          continue;
        }
      } catch (err) {
        if (!signal.aborted) this.problem = describeWithCauses(err);
        if (!signal.aborted && failures === 0)
          logger.warn({ lease: lease.name, err }, "new singletons and entities get no fencing token");
      }
      await sleep(clock, RETRY.delayMs(++failures, random), signal);
    }
    this.problem = undefined;
    this.#isAsking = false;
  }

  #settle(): void {
    this.#patience.ringAt(Infinity);
    this.#report();
  }

  #report(): void {
    if (!this.#stopping.signal.aborted) for (const listener of this.#listeners) listener();
  }
}
