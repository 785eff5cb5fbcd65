import { describeThrown } from "@rollcall/core";
import type { RecordId } from "@rollcall/core/store";
import { ActorError } from "../../actor-error.js";
import type { Stored } from "../../values/stored-values.js";
import type { ListHead, PageRange } from "../gate/section-forms.js";
import type { SharedRules } from "../gate/section-values.js";
import { SECTIONS_FORMAT } from "../gate/stored-state.js";
import type { StoreQueue } from "../io/store-queue.js";
import { writeOnce } from "../io/write-once.js";

/** Number of pages that one step deletes. A claim loads them. */
const DELETED_AT_ONCE = 256;

/** Consecutive entries, and the position of the first one. */
export interface Page {
  readonly from: number;
  readonly entries: readonly Stored[];
}

/** @param replaced entries by their positions */
export function withReplaced(page: Page, replaced: ReadonlyMap<number, Stored>): Page {
  if (replaced.size === 0) return page;
  const entryAt = (entry: Stored, at: number) =>
    replaced.has(page.from + at) ? (replaced.get(page.from + at) as Stored) : entry;
  return { ...page, entries: page.entries.map(entryAt) };
}

export interface ListRules extends SharedRules {
  readonly pages: Pages;
}

/** The pages of the lists of one type. Each is an ordinary record, whose positions never change. */
export class Pages {
  readonly #queue: StoreQueue;
  readonly #collection: string;

  /** @param collection that of the type. The pages sort after it, so that the export of an older release reads them later */
  constructor(queue: StoreQueue, collection: string) {
    this.#queue = queue;
    this.#collection = `${collection}~pages`;
  }

  /** @throws ActorError `STORE_UNAVAILABLE` or `UNDECODABLE` */
  async read(generation: string, number: number): Promise<Page> {
    const [queue, id] = [this.#queue, this.#idOf(generation, number)];
    const record = await queue
      .patiently(() => queue.read(id) ?? queue.pages.claims.load(id))
      .catch((cause: unknown) => {
        throw new ActorError("STORE_UNAVAILABLE", `A list cannot be loaded: ${describeThrown(cause)}`, { cause });
      });
    return this.#parse(generation, number, record?.state);
  }

  unreadable(generation: string, number: number, how = "damaged"): ActorError {
    const { collection, key } = this.#idOf(generation, number);
    const advice = "Restore it from a backup, or delete the list";
    return new ActorError(
      "UNDECODABLE",
      `The page "${key}" in ${collection} of ${this.#queue.name} is ${how}. ${advice}.`,
    );
  }

  /**
   * Makes the full pages of a committed head durable.
   *
   * @param confirm awaited between the claims and the commit, and resolves only while the instance owns its record. A
   * later owner claims the pages before it deletes them, and so fences this commit, however late that arrives
   */
  async write(key: string, list: ListHead, confirm: () => Promise<void>): Promise<void> {
    const { full, generation, nextPage } = list;
    const claimed = await this.#claim({ generation, from: nextPage, to: nextPage + full.length });
    let end = list.paged;
    const states = full.map((entries) => {
      end += entries.length;
      return JSON.stringify({ format: SECTIONS_FORMAT, key, from: end - entries.length, entries });
    });
    await confirm();
    await this.#commit(claimed, states);
  }

  /**
   * Replaces entries of a durable page. The claim fences each earlier write of the page that is still under way.
   *
   * @param confirm as for {@link write}
   * @returns the position after the page
   */
  async rewrite(
    generation: string,
    number: number,
    replaced: ReadonlyMap<number, Stored>,
    confirm: () => Promise<void>,
  ): Promise<number> {
    const id = this.#idOf(generation, number);
    const { state, version } = await this.#queue.pages.claims.load(id);
    const page = withReplaced(this.#parse(generation, number, state), replaced);
    await confirm();
    await this.#commit([{ ...id, version }], [JSON.stringify(page)]);
    return page.from + page.entries.length;
  }

  /** Deletes the first pages of a range. @returns the rest */
  async deleteSome(range: PageRange): Promise<PageRange | undefined> {
    const to = Math.min(range.to, range.from + DELETED_AT_ONCE);
    await this.#commit(await this.#claim({ ...range, to }), []);
    return to < range.to ? { ...range, from: to } : undefined;
  }

  #parse(generation: string, number: number, state: string | null | undefined): Page {
    const page = parsePage(state ?? "");
    if (page === undefined) throw this.unreadable(generation, number, state == null ? "missing" : "damaged");
    return page;
  }

  #claim({ from, generation, to }: PageRange) {
    const ids = Array.from({ length: to - from }, (_, at) => this.#idOf(generation, from + at));
    return all(ids.map(async (id) => ({ ...id, version: (await this.#queue.pages.claims.load(id)).version })));
  }

  /** Deletes the pages that get no state. */
  async #commit(
    claimed: readonly (RecordId & { readonly version: number })[],
    states: readonly string[],
  ): Promise<void> {
    const writes = claimed.map((page, at) => {
      const state = states[at] ?? null;
      const write = { ...page, state, alarms: [], shard: 0, isLast: state === null };
      return writeOnce(this.#queue.pages.commits, {
        write,
        expectsConflicts: true,
        failure: (why, cause) => cause ?? new Error(why),
      });
    });
    if ((await all(writes)).includes(false)) throw new Error("another request has claimed a page meanwhile");
  }

  #idOf(generation: string, number: number): RecordId {
    return { collection: this.#collection, key: `${generation}.${number}` };
  }
}

/** Fails only when all have ended, so that the next attempt does not meet this one in a queue. */
async function all<Result>(requests: readonly Promise<Result>[]): Promise<Result[]> {
  await Promise.allSettled(requests);
  return await Promise.all(requests);
}

function parsePage(state: string): Page | undefined {
  try {
    const page = JSON.parse(state);
    return Number.isSafeInteger(page.from) && Array.isArray(page.entries) && page.entries.length > 0 ? page : undefined;
  } catch {
    // The error of the parser quotes the entries.
    return undefined;
  }
}
