import { detached } from "@rollcall/core";
import { isActorError, Refusal } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { ListHead } from "../gate/section-forms.js";
import { NO_LIST } from "./list-head.js";
import { ListReader } from "./list-reader.js";
import { PageCache } from "./page-cache.js";
import type { Page, Pages } from "./pages.js";

/** By the name of the list. The feeds are not kept in the instances, because most instances have none. */
const feeds = new WeakMap<OutputGate, Map<string, ListFeed>>();

/** The confirmed state of one list, which all of its followers share. It exists only while the list has followers. */
export class ListFeed {
  head: ListHead = NO_LIST;
  readonly #gate: OutputGate;
  readonly #name: string;
  readonly #pages: PageCache;
  /** Each is called when the head has changed. */
  readonly #followers = new Set<() => void>();
  /** The confirmation in progress, and the one that waits for it. */
  #confirming: Promise<void> = Promise.resolve();
  #queued: Promise<void> | undefined;

  /** The caller has to {@link leave}. */
  static join(gate: OutputGate, name: string, pages: Pages, onChange: () => void): ListFeed {
    const ofGate = feeds.get(gate) ?? new Map<string, ListFeed>();
    const feed = ofGate.get(name) ?? new ListFeed(gate, name, pages);
    feeds.set(gate, ofGate.set(name, feed));
    feed.#followers.add(onChange);
    return feed;
  }

  /** A draft that may have changed lists is sealed. */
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

  /** Resolves when the head has all that is sealed now, or the instance has failed. */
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

  /** The entries from a position of the head to the end of their page. None if a sweep has outdated the head. */
  async read(position: number): Promise<Page["entries"]> {
    const { head } = this;
    try {
      return await new ListReader(this.#pages, head).restOfPage(position);
    } catch (error) {
      await this.refresh();
      if (this.head.generation !== head.generation || this.head.firstPage !== head.firstPage) return [];
      // A refusal keeps its code on the way to the reader, which tries again if the store is unavailable.
      throw isActorError(error) ? new Refusal(error.code, error.message, { cause: error.cause }) : error;
    }
  }

  async #confirm(): Promise<void> {
    const [before, head] = [this.head, this.#gate.contents.sections?.lists.sealedOf(this.#name) ?? NO_LIST];
    if (head === before) return;
    try {
      await this.#gate.durable();
      // A cached page may be older than a replacement that the new head no longer has.
      if (before.replaced !== undefined) this.#pages.forget(before.generation);
      if (before.generation !== head.generation)
        for (const { generation } of [before, head]) this.#pages.forget(generation);
      this.head = head;
    } catch {
      // The followers throw the failure of the gate.
    }
    for (const onChange of this.#followers) onChange();
  }
}
