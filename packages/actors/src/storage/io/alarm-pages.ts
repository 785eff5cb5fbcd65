import type { Clock } from "@rollcall/core";
import { detached } from "@rollcall/core/internal";
import type { DueAlarm, DueQuery, Store, StoreRequest } from "@rollcall/core/store";

/** The most queries in one request. See `Store.dueOfAll`. */
const MAX_QUERIES = 64;
/** Only first pages of up to so many alarms share a request. */
export const SHORT_PAGE = 32;
/**
 * After a request has failed, each query gets a request of its own for this long, in milliseconds. One slow or
 * failing collection would otherwise delay the alarms of all types.
 */
const ALONE_MS = 60_000;

/** Makes one request to the store. */
type Ask = <Result>(request: (store: Store, request: StoreRequest) => Promise<Result>) => Promise<Result>;

/** The shards of a query are read only when its turn comes, so that those that arrive meanwhile need no further turn. */
export type PageQuery = Omit<DueQuery, "shards"> & { readonly shards: Iterable<number> };

export interface AlarmPage {
  readonly alarms: readonly DueAlarm[];
  /** The shards that the request has asked for. */
  readonly shards: ReadonlySet<number>;
}

interface Waiting extends PromiseWithResolvers<AlarmPage> {
  readonly query: PageQuery;
  readonly signal: AbortSignal;
}

/**
 * Reads pages of due alarms for all types of a node, with one request at a time. After shards have moved, all types ask
 * at once, and would otherwise leave no connection for calls. Their first pages share a request if the store can do
 * that, so that an alarm is no later with thirty types than with one.
 */
export class AlarmPages {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #ask: Ask;
  #waiting: Waiting[] = [];
  #isReading = false;
  #sharesFrom = -Infinity;

  constructor(store: Store, clock: Clock, ask: Ask) {
    this.#store = store;
    this.#clock = clock;
    this.#ask = ask;
  }

  /** Whether the short first pages of all types share a request. */
  get areShared(): boolean {
    return this.#store.dueOfAll !== undefined && this.#clock.now() >= this.#sharesFrom;
  }

  /** Rejects if the request fails. Without shards, or after an abort, the page is empty. */
  read(query: PageQuery, signal: AbortSignal): Promise<AlarmPage> {
    const waiting = { query, signal, ...Promise.withResolvers<AlarmPage>() };
    this.#waiting.push(waiting);
    if (!this.#isReading) void detached(() => this.#readAll());
    return waiting.promise;
  }

  async #readAll(): Promise<void> {
    this.#isReading = true;
    while (this.#waiting.length > 0) {
      const next = this.#takeNext();
      await this.#request(next).catch((error: unknown) => {
        this.#sharesFrom = this.#clock.now() + ALONE_MS;
        if (next.length === 1) next[0]?.reject(error);
        else this.#waiting.unshift(...next);
      });
    }
    this.#isReading = false;
  }

  #takeNext(): Waiting[] {
    const { areShared } = this;
    const mayShare = ({ query }: Waiting) => areShared && query.after === undefined && query.limit <= SHORT_PAGE;
    const [oldest] = this.#waiting as [Waiting];
    const next = mayShare(oldest) ? this.#waiting.filter(mayShare).slice(0, MAX_QUERIES) : [oldest];
    this.#waiting = this.#waiting.filter((each) => !next.includes(each));
    return next;
  }

  async #request(waiting: readonly Waiting[]): Promise<void> {
    const asked = waiting.flatMap(({ query, resolve, signal }) => {
      const shards = new Set(signal.aborted ? [] : query.shards);
      if (shards.size === 0) resolve({ alarms: [], shards });
      return shards.size === 0 ? [] : { query: { ...query, shards: [...shards] }, resolve, shards };
    });
    const queries = asked.map(({ query }) => query);
    const [first] = queries;
    if (first === undefined) return;
    const pages = await this.#ask(async (store, request) =>
      queries.length > 1 && store.dueOfAll ? await store.dueOfAll(queries, request) : [await store.due(first, request)],
    );
    for (const [at, { resolve, shards }] of asked.entries()) resolve({ alarms: pages[at] ?? [], shards });
  }
}
