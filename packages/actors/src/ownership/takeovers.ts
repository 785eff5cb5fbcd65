/** Slots that a node takes from others at once. With more, each would pause for longer. */
const AT_ONCE = 6;
/** A takeover that lasts longer waits for the program, and does not hold up others. In milliseconds. */
const COUNTS_FOR_MS = 100;

/** Limits how many slots a node takes from their owners at the same time. Both of its lists are mostly empty. */
export class Takeovers<Slot extends { readonly machine: { readonly phase: string } }> {
  /** The takeovers in progress, with the times until which they count, earliest first. */
  readonly #counted = new Map<Slot, number>();
  readonly #waiting = new Set<Slot>();

  isWaiting(slot: Slot): boolean {
    return this.#waiting.has(slot);
  }

  /** @internal Lets a slot wait for {@link admit}. */
  enqueue(slot: Slot): void {
    this.#waiting.add(slot);
  }

  /** Whether a takeover may begin now. If not, {@link admit} continues it. @param isUrgent whether calls wait for it */
  mayBegin(slot: Slot, isUrgent: boolean, now: number): boolean {
    if (this.#counted.has(slot)) return true;
    if (!isUrgent && this.#counted.size >= AT_ONCE) {
      this.#waiting.add(slot);
      return false;
    }
    this.#waiting.delete(slot);
    this.#counted.set(slot, now + COUNTS_FOR_MS);
    return true;
  }

  /** Continues as many waiting takeovers as there is room for. @returns when there is room again at the latest */
  admit(now: number, proceed: (slot: Slot) => void): number {
    for (const [slot, until] of this.#counted) {
      if (slot.machine.phase !== "claiming" || until <= now) this.#counted.delete(slot);
    }
    for (const slot of this.#waiting) {
      if (this.#counted.size >= AT_ONCE) return this.#counted.values().next().value as number;
      this.#waiting.delete(slot);
      proceed(slot);
    }
    return Number.POSITIVE_INFINITY;
  }
}
