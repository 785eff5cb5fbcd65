import { detached, wallTime } from "@rollcall/core/internal";
import type { Stored } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import { sized } from "../gate/section-values.js";
import { RECEIPTS, type Sections } from "../gate/sections.js";
import { appended, closed, emptyList, SWEEP_MS } from "../lists/list-head.js";
import { headOf, readEntry, readOwn, trimList } from "../lists/own-lists.js";
import type { ListRules } from "../lists/pages.js";
import type { BucketCache, Buckets } from "./bucket-cache.js";
import { type Filter, filterOf, include, mayHave } from "./fingerprint-filter.js";
import { bucketOf, fingerprintOf, formatRun, parseRun, partition, type Run, runOf, search } from "./fingerprints.js";
import { BUCKETS, firstBucketOf, indexNames, RUN, SEGMENT } from "./index-lists.js";

/**
 * The bytes of memory that the index is assumed to take for each recent receipt, which it keeps in memory. They count
 * towards the node's memory limit.
 */
const RECEIPT_BYTES = 9;
/**
 * The number of indexed idempotency keys from which a lookup asks a Bloom filter first. Fewer are searched just as
 * fast.
 */
const FILTERED_FROM = 64;

export interface IndexRules extends ListRules {
  readonly buckets: BucketCache;
}

interface EarlierSegments {
  readonly buckets: Buckets;
  /**
   * Bloom filters that spare most new idempotency keys the search in the older parts (segments) of the index. Each
   * filter covers the buckets with the same number in all segments, and is kept under the position of the last of those
   * buckets.
   */
  readonly filters: Buckets;
  readonly loads: Map<number, Promise<Run | undefined>>;
}

/**
 * Finds the positions of the receipts (stored outcomes of calls) that may belong to an idempotency key, without loading
 * all receipts.
 *
 * The index has a *fingerprint* (a short hash) of each key. The fingerprints of 1,024 consecutive receipts are stored
 * as a sorted *run*. When a *segment* of 64 runs is complete, it is sorted into *buckets* by fingerprint. An instance
 * loads the runs of the present segment, and a lookup needs one bucket of each earlier segment.
 */
export class ReceiptIndex {
  readonly #gate: OutputGate;
  readonly #rules: IndexRules;
  readonly #sections: Sections;
  readonly #names: ReturnType<typeof indexNames>;
  /**
   * The hashed idempotency keys of the newest receipts, in the order of the receipts. When there are `RUN` of them,
   * they are sorted and stored as a piece of the index.
   */
  #newest: number[] = [];
  /**
   * The position in the list of receipts at which `#newest` begins. It turns an index into `#newest` into a receipt's
   * position.
   */
  #from = 0;
  #runs: Run[] = [];
  /**
   * A Bloom filter over the recent idempotency keys (`#runs` and `#newest`), which spares most new keys the search.
   * Undefined until a lookup needs it, and again when it is full, so that a larger one is built.
   */
  #filter: Filter | undefined;
  #earlier: EarlierSegments | undefined;

  /** Creates an empty index for the receipts of an instance. The list of receipts has to exist already. */
  constructor(gate: OutputGate, rules: IndexRules) {
    this.#gate = gate;
    this.#rules = rules;
    this.#sections = gate.contents.useSections();
    this.#names = indexNames(headOf(this.#sections, RECEIPTS).generation);
  }

  /**
   * Prepares the index for lookups: loads its recent pieces (the runs of the present segment), and indexes the receipts
   * that no stored piece covers yet, such as those of a record in format 2, which has no index. The receipts must not
   * change meanwhile.
   */
  async load(): Promise<void> {
    const [sections, { pages }, { runs }] = [this.#sections, this.#rules, this.#names];
    const from = Math.max(headOf(sections, runs).end * RUN, headOf(sections, RECEIPTS).start);
    this.#from = from - (from % RUN);
    // Fill the places of expired receipts with zeros, because a piece (run) of the index always begins at a multiple of
    // `RUN`.
    this.#newest = Array.from({ length: from % RUN }, () => 0);
    for await (const page of readOwn(pages, sections, runs, 0, Infinity)) {
      for (const [at, entry] of page.entries.entries()) this.#runs.push(this.#parse(runs, page.from + at, entry));
    }
    for await (const { entries } of readOwn(pages, sections, RECEIPTS, from, Infinity)) {
      for (const receipt of entries) this.add((receipt as readonly [string])[0]);
    }
  }

  /**
   * Adds the idempotency key of a new receipt to the index, so that a repeated call finds the receipt. Stores a piece
   * (run) of the index when enough keys have gathered.
   */
  add(key: string): void {
    const fingerprint = fingerprintOf(key);
    if (this.#filter !== undefined && this.#count < this.#filter.byteLength) include(this.#filter, fingerprint);
    else this.#filter = undefined;
    if (this.#newest.push(fingerprint) === RUN) this.#gate.amend(() => this.#storeRun());
    this.#sections.indexBytes = this.#count * RECEIPT_BYTES;
  }

  /**
   * Returns the positions at which a key may have receipts, in any order. They include all receipts of the key, and
   * rarely receipts of other keys or expired ones. The result is a promise only if older parts of the index have to be
   * loaded.
   */
  candidates(key: string): number[] | Promise<number[]> {
    const [fingerprint, newest] = [fingerprintOf(key), this.#newest];
    const found: number[] = [];
    if (this.#count < FILTERED_FROM || mayHave(this.#useFilter(), fingerprint)) {
      for (let at = newest.indexOf(fingerprint); at >= 0; at = newest.indexOf(fingerprint, at + 1))
        found.push(this.#from + at);
      const base = firstBucketOf(this.#from) * RUN;
      for (const run of this.#runs) search(run, fingerprint, base, found);
    }
    return this.#from < SEGMENT ? found : this.#searchEarlier(fingerprint, found);
  }

  /**
   * Frees the cached parts of the index that cover only receipts before a position, because these have expired or the
   * actor stops.
   */
  releaseBefore(position: number): void {
    if (this.#earlier === undefined) return;
    for (const each of [this.#earlier.buckets, this.#earlier.filters])
      this.#rules.buckets.removeBefore(each, firstBucketOf(position));
  }

  /**
   * The number of recent idempotency keys that the index keeps in memory, in `#runs` and `#newest`. It decides the size
   * of the Bloom filter, and the estimate of the memory.
   */
  get #count(): number {
    return this.#runs.length * RUN + this.#newest.length;
  }

  #useFilter(): Filter {
    if (this.#filter === undefined) {
      this.#filter = filterOf(this.#runs, this.#newest.length + this.#count);
      for (const fingerprint of this.#newest) include(this.#filter, fingerprint);
    }
    return this.#filter;
  }

  #searchEarlier(fingerprint: number, found: number[]): number[] | Promise<number[]> {
    const { end, start } = headOf(this.#sections, this.#names.buckets);
    const { buckets, filters } = this.#useEarlier();
    const bucket = bucketOf(fingerprint, BUCKETS);
    const filter = filters.get(end - BUCKETS + bucket);
    if (filter !== undefined && !mayHave(filter, fingerprint)) return found;
    const runs: Run[] = [];
    const loads: Promise<void>[] = [];
    for (let first = start; first < end; first += BUCKETS) {
      const known = buckets.get(first + bucket);
      if (known === undefined) {
        loads.push(this.#loadBucket(first + bucket).then((run) => run && search(run, fingerprint, first * RUN, found)));
      } else {
        search(known, fingerprint, first * RUN, found);
        runs.push(known);
      }
    }
    if (loads.length > 0) return Promise.all(loads).then(() => found);
    if (filter === undefined) this.#rules.buckets.add(filters, end - BUCKETS + bucket, filterOf(runs));
    return found;
  }

  #storeRun(): void {
    const [run, first] = [runOf(this.#newest, this.#from), firstBucketOf(this.#from)];
    this.#runs.push(run);
    this.#append(this.#names.runs, this.#from / RUN, run);
    this.#newest = [];
    this.#from += RUN;
    if (this.#from % SEGMENT !== 0) return;
    for (const [at, bucket] of partition(this.#runs, BUCKETS).entries()) {
      this.#append(this.#names.buckets, first + at, bucket);
      this.#rules.buckets.add(this.#useEarlier().buckets, first + at, bucket);
    }
    this.#runs = [];
    this.#filter = undefined;
    this.#rules.buckets.removeBefore(this.#useEarlier().filters, Infinity);
    trimList(this.#sections, this.#names.runs, first + BUCKETS);
    this.#sections.wakeBy(wallTime(this.#rules.clock) + SWEEP_MS);
  }

  /**
   * Appends a piece of the index (a run or a bucket) to its stored list as a page (a record) of its own, so that a
   * reader finds it with one request.
   */
  #append(name: string, position: number, run: Run): void {
    const entry = sized(formatRun(run));
    const list = this.#sections.lists.now.get(name) ?? emptyList(this.#rules.newId(), position);
    this.#sections.lists.amend(name, () => closed(appended(list, entry, 1)), entry.bytes);
  }

  /**
   * Loads an older part of the index (a bucket of an earlier segment) into the cache, for a lookup that needs it.
   * Undefined if its receipts have expired meanwhile.
   */
  #loadBucket(position: number): Promise<Run | undefined> {
    const { buckets, loads } = this.#useEarlier();
    const read = async () => {
      const entry = await readEntry(this.#rules.pages, this.#sections, this.#names.buckets, position);
      if (entry === undefined) return undefined;
      const run = this.#parse(this.#names.buckets, position, entry);
      this.#rules.buckets.add(buckets, position, run);
      return run;
    };
    const load = loads.get(position) ?? detached(read).finally(() => loads.delete(position));
    loads.set(position, load);
    return load;
  }

  #useEarlier(): EarlierSegments {
    this.#earlier ??= { buckets: new Map(), filters: new Map(), loads: new Map() };
    return this.#earlier;
  }

  #parse(name: string, position: number, entry: Stored): Run {
    const run = parseRun(entry);
    if (run !== undefined) return run;
    const { generation, nextPage, paged } = headOf(this.#sections, name);
    throw this.#rules.pages.unreadable(generation, nextPage - paged + position);
  }
}
