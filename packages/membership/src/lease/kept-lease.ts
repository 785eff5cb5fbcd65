import type { Backoff, Random } from "@rollcall/core";
import { describeWithCauses } from "@rollcall/core/internal";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { guardedAcquire, guardedRelease, type LeaseCaller } from "./guarded-calls.js";

/**
 * `unused`: not requested. `asking`: there is no answer yet. `refused`: another owner holds the key. `failed`: the last
 * request failed. In the last three states, this node goes on asking.
 */
export type LeaseState = "unused" | "asking" | "held" | "refused" | "failed";

/** Whether this node holds the lease that a decision depends on. */
export interface LeaseStanding {
  readonly state: LeaseState;
  /** Why the last request failed, or why the lease was lost. */
  readonly problem: string | undefined;
}

/** What the decisions of a node know of a lease. They ask for it, and are called again when the answer arrives. */
export interface DecidingLease {
  readonly lease: Lease;
  readonly key: string;
  readonly standing: LeaseStanding;
  /** Begins to ask for the lease, or releases it. Does nothing if that has been requested already. */
  want(isWanted: boolean): void;
  /** Called after {@link standing} has changed. */
  onChange: () => void;
}

export interface KeptLeaseContext extends LeaseCaller {
  readonly key: string;
  /** Names this node in the registry. */
  readonly owner: string;
  readonly random: Random;
  /** Pauses between requests that do not get the lease. */
  readonly retry: Backoff;
  /** Only finds out whether the key is free: it counts as held, but is released at once. */
  readonly releasesAtOnce?: boolean;
}

/**
 * Asks the registry for a lease for as long as the decisions of a node need it, and again after it was lost. It renews
 * nothing: a `HeldLease` renews itself, see `renewed-lease.ts` in `@rollcall/core`.
 */
export class KeptLease implements DecidingLease {
  onChange: () => void = () => {};
  /** The name under which the registry has last refused the lease. */
  refusedAs: string | undefined;
  /** See `TakeRequest.isAdvisory`. */
  isAdvisory = false;
  readonly #context: KeptLeaseContext;
  #state: LeaseState = "unused";
  #problem: string | undefined;
  #held: HeldLease | undefined;
  #wanting: AbortController | undefined;
  #isStopped = false;
  #owner: string;
  /** Ends the present pause or hold, so that the registry is asked again. */
  #wake: (() => void) | undefined;
  /** Resolves when the last lease has been released. */
  #released: Promise<unknown> = Promise.resolve();

  constructor(context: KeptLeaseContext) {
    this.#context = context;
    this.#owner = context.owner;
  }

  get lease(): Lease {
    return this.#context.lease;
  }

  get key(): string {
    return this.#context.key;
  }

  get standing(): LeaseStanding {
    // The process may have stood still since the lease was lost, so that its event has not been handled yet.
    const isOver = this.#held?.lost.aborted === true;
    return { state: isOver ? "asking" : this.#state, problem: this.#problem };
  }

  /** The name under which this node holds the lease. */
  get heldAs(): string | undefined {
    return this.standing.state === "held" ? this.#held?.owner : undefined;
  }

  /** Makes further requests under another name. Default: that of this node. */
  actAs(owner = this.#context.owner): void {
    if (owner === this.#owner) return;
    this.#owner = owner;
    if (this.#held === undefined) this.#wake?.();
  }

  /** Asks again now, even if the lease is held: another node may have taken it under the same name. */
  retake(): void {
    this.#wake?.();
  }

  want(isWanted: boolean): void {
    if (this.#isStopped || isWanted === (this.#wanting !== undefined)) return;
    this.#wanting?.abort();
    this.#wanting = undefined;
    this.#state = "unused";
    this.#problem = undefined;
    if (!isWanted) return;
    this.#wanting = new AbortController();
    this.#state = "asking";
    this.#released = this.#keep(this.#wanting.signal);
  }

  /** Resolves when the lease has been released. */
  async stop(): Promise<void> {
    this.onChange = () => {};
    this.want(false);
    this.#isStopped = true;
    await this.#released;
  }

  async #keep(signal: AbortSignal): Promise<void> {
    const { key, lease, logger, random, retry } = this.#context;
    for (let failures = 0; !signal.aborted;) {
      const owner = this.#owner;
      try {
        let held = await this.#acquire(owner, signal);
        if (held !== undefined) failures = 0;
        else if (owner !== this.#owner) continue;
        else if (!signal.aborted) {
          this.refusedAs = owner;
          this.#become("refused");
        }
        while (held !== undefined) held = await this.#hold(held, signal);
      } catch (err) {
        if (signal.aborted) return;
        // Once for each outage, which can last for hours.
        if (this.#state !== "failed") logger.warn({ lease: lease.name, key, err }, "a registry did not give a lease");
        this.#become("failed", describeWithCauses(err));
      }
      await this.#pause([signal], retry.delayMs(++failures, random));
    }
  }

  #acquire(owner: string, signal: AbortSignal): Promise<HeldLease | undefined> {
    const { isAdvisory } = this;
    const request = { owner, signal, ignoresToken: true, ...(isAdvisory && { isAdvisory }) };
    return guardedAcquire(this.#context, this.key, request);
  }

  /** Resolves when one of the signals aborts, after `ms`, or when it is woken. */
  #pause(signals: readonly AbortSignal[], ms?: number): Promise<void> {
    if (signals.some(({ aborted }) => aborted)) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = () => {
        timer?.cancel();
        for (const signal of signals) signal.removeEventListener("abort", wake);
        resolve();
      };
      const timer = ms === undefined ? undefined : this.#context.clock.schedule(ms, wake);
      for (const signal of signals) signal.addEventListener("abort", wake);
      this.#wake = wake;
    });
  }

  /** Resolves when the lease is lost or no longer needed, or with its replacement after {@link retake}. */
  async #hold(held: HeldLease, signal: AbortSignal): Promise<HeldLease | undefined> {
    const { key, lease, logger, releasesAtOnce } = this.#context;
    if (releasesAtOnce) await guardedRelease(this.#context, held);
    const isKept = () => !signal.aborted && !held.lost.aborted;
    let next: HeldLease | undefined;
    if (isKept()) {
      this.#held = held;
      logger.info({ lease: lease.name, key, token: held.token }, "holds a lease");
      this.#become("held");
      while (isKept() && next === undefined) {
        await this.#pause([held.lost, signal]);
        if (!isKept()) break;
        next = await this.#acquire(held.owner, signal).catch((err: unknown) => {
          return void logger.debug(
            { lease: lease.name, key, err },
            "cannot take a lease again; its next renewal decides",
          );
        });
      }
      if (this.#held === held) this.#held = undefined;
    }
    if (next !== undefined) {
      void guardedRelease(this.#context, held);
      return next;
    }
    if (!signal.aborted) this.#become("asking", describeWithCauses(held.lost.reason));
    if (!releasesAtOnce) await guardedRelease(this.#context, held);
    return undefined;
  }

  #become(state: LeaseState, problem?: string): void {
    this.#state = state;
    this.#problem = problem;
    this.onChange();
  }
}
