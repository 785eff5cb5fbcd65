import type { Contents, ContentsView } from "./contents.js";

/** What the store has confirmed of the contents of one actor. Only actors with queries keep it. */
export class ConfirmedContents {
  readonly #contents: Contents;
  /** Undefined only while the sealed contents are the confirmed ones. */
  #view: ContentsView | undefined;
  #inFlight: ContentsView | undefined;

  constructor(contents: Contents) {
    this.#contents = contents;
  }

  /** The result never changes. Must also be called before each draft is sealed. */
  keep(): ContentsView {
    this.#view ??= this.#contents.sealedView();
    return this.#view;
  }

  /** A write has taken the sealed contents. */
  writing(): void {
    this.#inFlight = this.#contents.sealedView();
  }

  written(): void {
    this.#view = this.#inFlight;
    this.#inFlight = undefined;
  }

  /** No write is due or in flight. Frees the view, whose lists may hold pages that have left the record. */
  settled(): void {
    this.#view = undefined;
  }
}
