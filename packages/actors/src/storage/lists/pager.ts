import type { Clock } from "@rollcall/core";
import type { BackgroundTask } from "../gate/background-tasks.js";
import { replacementsOf } from "../gate/list-json.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { ListHead, PageRange } from "../gate/section-forms.js";
import { needsSweep, type Sections } from "../gate/sections.js";
import { closed, hasLongTail, nameOfRange, pagedOut, rewritten } from "./list-head.js";
import { ListReader } from "./list-reader.js";
import { PageWriter } from "./page-writer.js";
import type { Pages } from "./pages.js";

/**
 * If the lists take more than this many bytes of an actor's record, new calls wait until the full pages have been
 * written and have left the record. So appends cannot outrun the store.
 */
const HOLD_BYTES = 512 * 1024;
/** The most pages of one list that one step rewrites for replaced entries. New full pages wait during that step. */
const REWRITTEN_AT_ONCE = 32;

export interface PagerContext {
  readonly gate: OutputGate;
  readonly pages: Pages;
  readonly clock: Clock;
  /** Lets the mailbox go on with the calls that `Pager.holdsCalls` has held back. */
  readonly release: () => void;
  readonly onError: (error: unknown) => void;
}

/**
 * The background task for the lists of one instance. It moves older entries out of the actor's record into records of
 * their own (pages), rewrites pages whose entries were replaced, and *sweeps*: it finds and deletes the pages of
 * trimmed entries and of deleted lists. It does only one of these jobs at a time.
 */
export class Pager implements BackgroundTask {
  readonly #context: PagerContext;
  readonly #sections: Sections;
  /**
   * The names of the lists that still have to be searched for unused pages to delete. Undefined while no such cleanup
   * (sweep) is in progress.
   */
  #unswept: string[] | undefined;
  #isFailing = false;
  #writer: PageWriter | undefined;

  constructor(context: PagerContext) {
    this.#context = context;
    this.#sections = context.gate.contents.useSections();
  }

  /**
   * Whether new calls have to wait until full pages have left the record, because the record has grown too large. False
   * while writing pages fails, so that the actor can still be read.
   */
  holdsCalls(): boolean {
    return this.#sections.lists.bytes > HOLD_BYTES && !this.#isFailing && this.#withFullPages().length > 0;
  }

  /** Notes that the record is about to be written, so that pages can share that request. */
  writeIsDue(): void {
    this.#writer?.writeIsDue();
  }

  /**
   * Turns the newest entries of each list into a full page if they have grown long, so that later commits need not
   * write them again. Called just before a commit takes the record.
   *
   * @returns whether that commit has full pages, which have to be written afterwards
   */
  beforeWrite(): boolean {
    const { lists } = this.#sections;
    const withPages: ListHead[] = [];
    for (const [name, before] of lists.sealed) {
      // Leave a list alone if the running method has an uncommitted change to it. That change may have put other page
      // boundaries around the same entries.
      const list = hasLongTail(before) && !lists.before?.has(name) ? closed(before) : before;
      if (list !== before) lists.load(name, list);
      if (list.full.length > 0) withPages.push(list);
    }
    this.#writer?.writing(withPages);
    return withPages.length > 0;
  }

  beginSweep(): void {
    if (this.#sections.hasGarbage) this.#unswept ??= [...this.#sections.lists.sealed.keys()];
  }

  isDue(): boolean {
    for (const { full, replaced } of this.#sections.lists.sealed.values())
      if (full.length > 0 || replaced !== undefined) return true;
    return this.#unswept !== undefined;
  }

  async step(): Promise<void> {
    const written = await Promise.allSettled(this.#withFullPages().map(([name, list]) => this.#pageOut(name, list)));
    const failure = written.find((result) => result.status === "rejected");
    this.#isFailing = failure !== undefined;
    this.#context.release();
    // Delete unused pages even if writing pages has failed, because the cause may be a full database.
    if (this.#unswept !== undefined) await this.#sweep();
    if (failure !== undefined) throw failure.reason;
    const rewrites = [...this.#sections.lists.sealed].flatMap(([name, list]) =>
      list.replaced ? this.#rewrite(name, list) : [],
    );
    await Promise.allSettled(rewrites);
    await Promise.all(rewrites);
  }

  failed(error: unknown): void {
    this.#context.onError(error);
  }

  #withFullPages(): [string, ListHead][] {
    return [...this.#sections.lists.sealed].filter(([, { full }]) => full.length > 0);
  }

  async #pageOut(name: string, list: ListHead): Promise<void> {
    const { clock, gate, pages } = this.#context;
    this.#writer ??= new PageWriter(gate, pages, clock);
    const { bytes, count } = await this.#writer.write(list);
    const change = ifSame(list, (now) => pagedOut(now, count));
    const { lists } = this.#sections;
    gate.amend(() => lists.amend(name, change, -Math.min(bytes, lists.bytes)), false);
  }

  async #rewrite(name: string, list: ListHead): Promise<void> {
    const { gate, pages } = this.#context;
    const { generation, paged, start } = list;
    const replaced = replacementsOf(list);
    const entries = new Map(replaced);
    const positions = [...entries.keys()].filter((position) => position < paged).sort((one, other) => one - other);
    const reader = new ListReader(pages, list);
    await gate.durable();
    // If a replaced entry has been trimmed since, do not rewrite its page, which is going to be deleted. Rewrite the
    // page with the start of the list instead, because that page stays, and may still contain the old entry.
    let doneUntil = start < paged ? 0 : paged;
    let count = 0;
    for (const position of positions) {
      if (position < doneUntil || count++ >= REWRITTEN_AT_ONCE) continue;
      doneUntil = await pages.rewrite(generation, await reader.find(Math.max(position, start)), entries, () =>
        gate.owned(),
      );
    }
    const done = new Set(replaced.filter(([position]) => position < doneUntil));
    gate.amend(({ lists }) =>
      lists.amend(
        name,
        ifSame(list, (now) => rewritten(now, done)),
      ),
    );
  }

  async #sweep(): Promise<void> {
    const name = this.#unswept?.pop();
    const [range] = this.#sections.dead.sealed.values();
    if (name !== undefined) await this.#findDead(name);
    else if (range !== undefined) await this.#delete(range);
    else this.#unswept = undefined;
  }

  async #findDead(name: string): Promise<void> {
    const { gate, pages } = this.#context;
    const list = this.#sections.lists.sealedOf(name);
    if (list === undefined || !needsSweep(list)) return;
    const { firstPage: from, generation, nextPage, paged, start } = list;
    const to = start >= paged ? nextPage : await new ListReader(pages, list).find(start);
    const range = { generation, from, to };
    gate.amend(({ dead, lists }) => {
      lists.amend(
        name,
        ifSame(list, (now) => ({ ...now, firstPage: to, swept: Math.min(start, paged) })),
      );
      if (from < to) dead.amend(nameOfRange(range), () => range);
    });
  }

  async #delete(range: PageRange): Promise<void> {
    const { gate, pages } = this.#context;
    // Delete the pages only when the record durably lists them as unused. Until then, the next owner would need them.
    await gate.durable();
    const rest = await pages.deleteSome(range);
    this.#writer?.keep(this.#sections.lists.sealed.values());
    gate.amend(({ dead }) => dead.amend(nameOfRange(range), () => rest));
  }
}

/**
 * Wraps a change of a list, so that it applies only while the list has the same id (`generation`). A call may have
 * deleted the list meanwhile, and begun another list under its name.
 */
function ifSame({ generation }: ListHead, change: (list: ListHead) => ListHead) {
  return (now: ListHead | undefined) => (now?.generation === generation ? change(now) : now);
}
