import type { Clock } from "@rollcall/core";
import { DeadlineTimer } from "@rollcall/core/internal";
import type { PermitState, PermitWaiter } from "./permit.js";

/**
 * The present or a past term of this node's tenure. It is also the permit of all records that were opened in that term:
 * while a term is trusted, no other node loads a record in the shards that were locked under it.
 */
export class Term {
  readonly number: number;
  readonly #clock: Clock;
  readonly #whyLate: () => string;
  readonly #patienceMs: number;
  readonly #patience: DeadlineTimer;
  #phase: "current" | "overdue" | "over" = "current";
  #waiters = new Set<PermitWaiter>();
  #trustedUntil = -Infinity;

  /**
   * Begins a new term. Actors may not act under it until {@link trustUntil} reports a confirmed renewal.
   *
   * @param patienceMs how long calls and outputs wait for a late renewal before they fail
   */
  constructor(number: number, clock: Clock, patienceMs: number, whyLate: () => string) {
    this.#patienceMs = patienceMs;
    this.number = number;
    this.#clock = clock;
    this.#whyLate = whyLate;
    this.#patience = new DeadlineTimer(clock, () => this.#enter("overdue"));
  }

  get isOver(): boolean {
    return this.#phase === "over";
  }

  /**
   * Whether calls and their results should fail instead of waiting for a renewal of the tenure: they have waited for
   * too long, or the term has ended. Only meaningful while {@link isTrusted} is false.
   */
  get isOverdue(): boolean {
    return this.#phase !== "current";
  }

  /** Why the renewal of the tenure is late, as part of a sentence for an error message. */
  get reason(): string {
    return this.#whyLate();
  }

  /** Whether the actors that were loaded in this term may act, have to wait for a renewal, or have to fail. */
  state(): PermitState {
    if (this.isTrusted()) return "valid";
    return this.isOverdue ? "lost" : "waiting";
  }

  /**
   * Whether the last renewal of the tenure is still valid, so that the node may act on the records that it has loaded.
   * Reads the clock each time, so that the result is right after a pause of the process, too.
   */
  isTrusted(): boolean {
    return this.#clock.now() < this.#trustedUntil;
  }

  wait(waiter: PermitWaiter): void {
    this.#waiters.add(waiter);
    this.#patience.ringBy(this.#clock.now() + this.#patienceMs);
  }

  /**
   * Waits while a renewal of the tenure is late: until it is confirmed, the wait has taken too long, or the term has
   * ended.
   *
   * @returns whether the node may act on its records
   */
  async settled(): Promise<boolean> {
    for (;;) {
      const state = this.state();
      if (state !== "waiting") return state === "valid";
      await new Promise<void>((termChanged) => this.wait({ termChanged }));
    }
  }

  trustUntil(at: number): void {
    if (this.isOver) return;
    this.#trustedUntil = Math.max(this.#trustedUntil, at);
    if (!this.isTrusted()) return;
    this.#patience.ringAt(Infinity);
    this.#enter("current");
  }

  trustAtMostUntil(at: number): void {
    this.#trustedUntil = Math.min(this.#trustedUntil, at);
  }

  end(): void {
    this.#trustedUntil = -Infinity;
    this.#patience.stop();
    this.#enter("over");
  }

  #enter(phase: "current" | "overdue" | "over"): void {
    this.#phase = phase;
    if (this.#waiters.size === 0) return;
    const waiters = this.#waiters;
    this.#waiters = new Set();
    for (const waiter of waiters) waiter.termChanged();
  }
}
