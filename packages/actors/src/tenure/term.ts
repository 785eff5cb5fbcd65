import { Alarm, type Clock } from "@rollcall/core";

/** How long calls and outputs wait for a late renewal before they fail, in milliseconds. */
const PATIENCE_MS = 3_000;

/** Something that waits until a term is trusted again, or overdue. */
export interface TermWaiter {
  termChanged(): void;
}

/** One uninterrupted tenure. While it is trusted, no other node loads a record in the slots that were taken under it. */
export class Term {
  readonly number: number;
  /** Whether it has ended. It is never trusted again. */
  isOver = false;
  /** Whether nothing should wait for a renewal any longer. Only meaningful while the term is not trusted. */
  isOverdue = false;
  readonly #clock: Clock;
  readonly #patience: Alarm;
  #waiters = new Set<TermWaiter>();
  #trustedUntil = -Infinity;

  constructor(number: number, clock: Clock) {
    this.number = number;
    this.#clock = clock;
    this.#patience = new Alarm(clock, () => {
      this.isOverdue = true;
      this.#tell();
    });
  }

  /** Reads the clock each time, so that it is right after a pause, too. */
  isTrusted(): boolean {
    return this.#clock.now() < this.#trustedUntil;
  }

  /** Tells the waiter once. Only for a term that is neither trusted nor overdue. */
  wait(waiter: TermWaiter): void {
    this.#waiters.add(waiter);
    this.#patience.ringBy(this.#clock.now() + PATIENCE_MS);
  }

  /** Resolves with whether it is trusted, as soon as it is that or overdue. */
  async settled(): Promise<boolean> {
    while (!this.isTrusted()) {
      if (this.isOverdue) return false;
      await new Promise<void>((termChanged) => this.wait({ termChanged }));
    }
    return true;
  }

  trustUntil(at: number): void {
    if (this.isOver) return;
    this.#trustedUntil = Math.max(this.#trustedUntil, at);
    if (!this.isTrusted()) return;
    this.isOverdue = false;
    this.#patience.ringAt(Infinity);
    this.#tell();
  }

  trustAtMostUntil(at: number): void {
    this.#trustedUntil = Math.min(this.#trustedUntil, at);
  }

  end(): void {
    this.isOver = this.isOverdue = true;
    this.#trustedUntil = -Infinity;
    this.#patience.stop();
    this.#tell();
  }

  #tell(): void {
    if (this.#waiters.size === 0) return;
    const waiters = this.#waiters;
    this.#waiters = new Set();
    for (const waiter of waiters) waiter.termChanged();
  }
}
