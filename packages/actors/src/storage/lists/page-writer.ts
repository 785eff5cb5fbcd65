import type { Clock } from "@rollcall/core";
import type { OutputGate } from "../gate/output-gate.js";
import type { ListHead } from "../gate/section-forms.js";
import { claimableUntil } from "./list-head.js";
import type { ClaimedPage, Pages } from "./pages.js";

/**
 * An actor counts as busy if its commits are less than this far apart. The pages of its growing lists then wait up to
 * this long for its next commit, to share that request. In milliseconds.
 */
const BUSY_MS = 20;

/**
 * Writes the older entries of one instance's lists to the store, as records of their own (pages). While a list keeps
 * growing, its pages need hardly any request of their own: the loads that have to precede their writes are made in
 * blocks, and their writes share a request with the next write of the record.
 */
export class PageWriter {
  readonly #gate: OutputGate;
  readonly #pages: Pages;
  readonly #clock: Clock;
  /**
   * The future pages that are reserved, by the id of their list. A page has to be loaded before it is written, to get
   * its version, and these pages were loaded ahead, so writing them needs no further load. A list that is in this map
   * has got a page before, and counts as growing.
   */
  readonly #claims = new Map<string, readonly ClaimedPage[]>();
  /**
   * The full pages whose boundaries the latest write of the actor's record commits: `ends` has the page number at which
   * they end, by the id of their list. Those pages may be written once `durable` has resolved.
   */
  #sent: { readonly ends: ReadonlyMap<string, number>; readonly durable: Promise<void> } | undefined;
  #sentAt = -Infinity;
  #isBusy = false;
  #isWriteDue = false;
  #nextWrite: PromiseWithResolvers<void> | undefined;

  constructor(gate: OutputGate, pages: Pages, clock: Clock) {
    this.#gate = gate;
    this.#pages = pages;
    this.#clock = clock;
  }

  /** Notes that the record is about to be written. Pages that wait to share that request may go ahead now. */
  writeIsDue(): void {
    this.#isWriteDue = true;
    this.#endWait();
  }

  /**
   * Called when a commit takes the actor's record. A full page may be written only when a commit has stored which
   * entries it has (its boundaries), so this remembers the pages that can follow this commit. It also notes whether the
   * actor is busy (see `BUSY_MS`).
   *
   * @param lists the lists that have full pages in that commit
   */
  writing(lists: readonly ListHead[]): void {
    const now = this.#clock.now();
    this.#isBusy = now < this.#sentAt + BUSY_MS;
    this.#sentAt = now;
    this.#isWriteDue = false;
    this.#sent = undefined;
    if (lists.length === 0) return;
    const durable = Promise.resolve().then(() => this.#gate.durable());
    // Mark a failure as handled here. `write` gets the error if it comes to need these pages.
    durable.catch(() => {});
    this.#sent = {
      ends: new Map(lists.map(({ full, generation, nextPage }) => [generation, nextPage + full.length])),
      durable,
    };
  }

  /**
   * Writes the first full pages of a list to the store.
   *
   * @returns how many pages were written, and about how many bytes they have
   */
  async write(list: ListHead): Promise<{ readonly count: number; readonly bytes: number }> {
    const { generation, nextPage } = list;
    const count = await this.#committedPages(list);
    const earlier = this.#claims.get(generation);
    const isGrowing = this.#claims.delete(generation);
    let claimed = earlier ?? [];
    if (claimed.length < count) {
      const to = isGrowing ? claimableUntil(nextPage + count) : nextPage + count;
      claimed = claimed.concat(await this.#pages.claim({ generation, from: nextPage + claimed.length, to }));
    }
    if (isGrowing && this.#isBusy && !this.#isWriteDue) await this.#awaitWrite();
    // Check that this instance still owns the actor, between the load of the pages and their commit. A later owner
    // loads the pages before it deletes them, which makes this commit fail, however late the commit arrives.
    await this.#gate.owned();
    const bytes = await this.#pages.write(this.#gate.id.key, list, claimed.slice(0, count), isGrowing);
    if (bytes === undefined) {
      // The write was refused, because a page's version has changed. If the pages were reserved in an earlier step, try
      // again without an error: a reserved page is an empty record, which may be deleted at any time.
      if (earlier?.length) return { count: 0, bytes: 0 };
      throw new Error("another request has claimed a page meanwhile");
    }
    this.#claims.set(generation, claimed.slice(count));
    return { count, bytes };
  }

  /** Forgets the reserved pages of all lists except the given ones, so that deleted lists leave nothing in memory. */
  keep(lists: Iterable<ListHead>): void {
    const kept = new Set(Array.from(lists, ({ generation }) => generation));
    for (const generation of this.#claims.keys()) if (!kept.has(generation)) this.#claims.delete(generation);
  }

  /**
   * Waits until the record's commit has made the boundaries of some full pages durable, so they may be written.
   *
   * @returns the number of those pages
   */
  async #committedPages({ full, generation, nextPage }: ListHead): Promise<number> {
    const sent = (this.#sent?.ends.get(generation) ?? 0) - nextPage;
    await (sent > 0 ? this.#sent?.durable : this.#gate.durable());
    return sent > 0 ? sent : full.length;
  }

  async #awaitWrite(): Promise<void> {
    const timer = this.#clock.schedule(BUSY_MS, () => this.#endWait());
    this.#nextWrite ??= Promise.withResolvers();
    await this.#nextWrite.promise;
    timer.cancel();
  }

  #endWait(): void {
    this.#nextWrite?.resolve();
    this.#nextWrite = undefined;
  }
}
