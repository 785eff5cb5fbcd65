import { detached } from "@rollcall/core/internal";
import { isActorError, Refusal } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { ListHead } from "../gate/section-forms.js";
import { NO_LIST } from "./list-head.js";
import { ListReader } from "./list-reader.js";
import { PageCache } from "./page-cache.js";
import type { Page, Pages } from "./pages.js";

/**
 * For each instance, the lists that streams follow with `followList`, by name. They are no field of the instance,
 * because most instances have no such streams.
 */
const feeds = new WeakMap<OutputGate, Map<string, ListFeed>>();

/**
 * The durable state of one list, shared by all streams that follow it with `followList`. Followers read from here, so
 * they never see an entry that could still be lost. A feed exists only while its list has followers.
 */
export class ListFeed {
  head: ListHead = NO_LIST;
  readonly #gate: OutputGate;
  readonly #name: string;
  readonly #pages: PageCache;
  /**
   * The callbacks that wake the streams of `followList` when a change of the list has become durable, or the instance
   * has failed.
   */
  readonly #followers = new Set<() => void>();
  /**
   * The refresh in progress, which waits until the latest change of the list is durable, and then shows it to the
   * followers.
   */
  #confirming: Promise<void> = Promise.resolve();
  /** The refresh that begins after the one in progress. All callers of `refresh` share it meanwhile. */
  #queued: Promise<void> | undefined;

  /**
   * Adds a stream of `followList` to the feed that all followers of the list share, and creates the feed if needed. The
   * caller has to {@link leave} later.
   */
  static join(gate: OutputGate, name: string, pages: Pages, onChange: () => void): ListFeed {
    const ofGate = feeds.getOrInsertComputed(gate, () => new Map<string, ListFeed>());
    const feed = ofGate.getOrInsertComputed(name, () => new ListFeed(gate, name, pages));
    feed.#followers.add(onChange);
    return feed;
  }

  /**
   * Lets the streams that follow an instance's lists see new entries once those are durable. Called when writes that
   * may have changed the lists have become final in memory.
   */
  static changed(gate: OutputGate): void {
    for (const feed of feeds.get(gate)?.values() ?? []) void feed.refresh();
  }

  private constructor(gate: OutputGate, name: string, pages: Pages) {
    this.#gate = gate;
    this.#name = name;
    this.#pages = PageCache.of(pages);
  }

  leave(onChange: () => void): void {
    this.#followers.delete(onChange);
    if (this.#followers.size > 0) return;
    feeds.get(this.#gate)?.delete(this.#name);
    this.#pages.forget(this.head.generation);
  }

  /**
   * Updates `head`, the state of the list that followers read. Resolves when all changes that can no longer be undone
   * are durable and in `head`, or when the instance has failed.
   */
  refresh(): Promise<void> {
    this.#queued ??= detached(() =>
      this.#confirming.then(() => {
        this.#queued = undefined;
        this.#confirming = this.#confirm();
        return this.#confirming;
      }),
    );
    return this.#queued;
  }

  /**
   * Reads the durable entries from a position to the end of their page. Returns no entries if the page was deleted
   * meanwhile. `head` is then up to date again, and the follower can check its position.
   */
  async read(position: number): Promise<Page["entries"]> {
    const { head } = this;
    try {
      return await new ListReader(this.#pages, head).restOfPage(position);
    } catch (error) {
      await this.refresh();
      if (this.head.generation !== head.generation || this.head.firstPage !== head.firstPage) return [];
      // Rethrow the error as a refusal, which keeps its code on the way to the stream's reader. The reader tries again
      // if the code says that the store is unavailable.
      throw isActorError(error) ? new Refusal(error.code, error.message, { cause: error.cause }) : error;
    }
  }

  async #confirm(): Promise<void> {
    const [before, head] = [this.head, this.#gate.contents.sections?.lists.sealedOf(this.#name) ?? NO_LIST];
    if (head === before) return;
    try {
      await this.#gate.durable();
      // Forget the cached pages if `replaceEntry` had changed entries. A cached page may still have the old entry, and
      // the list no longer notes the replacement once the page is rewritten in the store.
      if (before.replaced !== undefined) this.#pages.forget(before.generation);
      if (before.generation !== head.generation)
        for (const { generation } of [before, head]) this.#pages.forget(generation);
      this.head = head;
    } catch {
      // The instance has failed. The followers are woken below, and throw its error themselves.
    }
    for (const onChange of this.#followers) onChange();
  }
}
