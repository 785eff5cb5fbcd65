import { type ActorError, sizeOf } from "../../kernel/index.js";
import type { LoadedPage, Page, Pages } from "./pages.js";

const MAX_BYTES = 8 * 1024 * 1024;
/** What a cached page counts at least for each object and list in its entries: half of their heap. */
const OBJECT_BYTES = 32;

interface CachedPage {
  readonly generation: string;
  readonly page: Promise<Page>;
  /** What the page counts towards the size of the cache. 0 while the page loads. */
  bytes: number;
}

const caches = new WeakMap<Pages, PageCache>();

/**
 * Caches the pages that `followList` has read most recently, for all lists of one type. Followers that need the same
 * page share one load.
 */
export class PageCache {
  readonly #pages: Pages;
  /** The cached pages by the id of their list and their number, the least recently used page first. */
  readonly #cached = new Map<string, CachedPage>();
  #bytes = 0;

  static of(pages: Pages): PageCache {
    const cache = caches.getOrInsertComputed(pages, () => new PageCache(pages));
    return cache;
  }

  private constructor(pages: Pages) {
    this.#pages = pages;
  }

  async load(generation: string, number: number): Promise<LoadedPage> {
    const key = `${generation}.${number}`;
    const cached = this.#cached.get(key) ?? this.#load(key, generation, number);
    this.#cached.delete(key);
    this.#cached.set(key, cached);
    const page = await cached.page;
    return () => page;
  }

  unreadable(generation: string, number: number): ActorError {
    return this.#pages.unreadable(generation, number);
  }

  forget(generation: string): void {
    for (const [key, cached] of this.#cached) if (cached.generation === generation) this.#drop(key, cached);
  }

  #load(key: string, generation: string, number: number): CachedPage {
    const cached = { generation, page: this.#pages.load(generation, number).then((parse) => parse()), bytes: 0 };
    const loaded = ({ entries }: Page) => {
      if (this.#cached.get(key) !== cached) return;
      cached.bytes = sizeOf(entries, OBJECT_BYTES);
      this.#bytes += cached.bytes;
      for (const oldest of this.#cached) {
        if (this.#bytes <= MAX_BYTES) break;
        this.#drop(...oldest);
      }
    };
    cached.page.then(loaded, () => this.#drop(key, cached));
    return cached;
  }

  #drop(key: string, cached: CachedPage): void {
    if (this.#cached.get(key) !== cached) return;
    this.#cached.delete(key);
    this.#bytes -= cached.bytes;
  }
}
