/** The offer of a node to own slots of a type, which it can suspend. */
export class Candidacy {
  readonly #announce: () => () => void;
  #end: (() => void) | undefined;
  #isWithdrawn = false;

  /** @param announce tells the members, and returns a function that takes that back */
  constructor(announce: () => () => void) {
    this.#announce = announce;
    this.#end = announce();
  }

  standAside(isAside: boolean): void {
    const end = this.#end;
    if (!isAside) this.#end ??= this.#isWithdrawn ? undefined : this.#announce();
    else {
      this.#end = undefined;
      end?.();
    }
  }

  withdraw(): void {
    this.#isWithdrawn = true;
    this.standAside(true);
  }
}
