/** Virtual time that jumps from one event to the next. Events of the same time happen in the order of their planning. */
export class Agenda {
  now = 0;
  /** The next event is the last one. */
  readonly #events: { readonly at: number; readonly happen: () => void }[] = [];

  get nextAt(): number {
    return this.#events.at(-1)?.at ?? Infinity;
  }

  after(delayMs: number, happen: () => void): void {
    const at = this.now + delayMs;
    const index = this.#events.findLastIndex((event) => event.at > at) + 1;
    this.#events.splice(index, 0, { at, happen });
  }

  runNext(): void {
    const event = this.#events.pop();
    if (event === undefined) return;
    this.now = event.at;
    event.happen();
  }
}
