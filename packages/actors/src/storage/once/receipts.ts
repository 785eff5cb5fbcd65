import { detached, wallTime } from "@rollcall/core/internal";
import { committed, isActorError, type KeyedCall, Refusal, type Stored, titleOf } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";
import type { Period } from "../gate/section-forms.js";
import { decode, encode, type Sized, sized } from "../gate/section-values.js";
import { RECEIPTS, RESERVED, type Sections } from "../gate/sections.js";
import type { Turn } from "../gate/turn.js";
import { appended, emptyList, SWEEP_MS } from "../lists/list-head.js";
import { discardList, headOf, readEntry, trimList } from "../lists/own-lists.js";
import { staleIndexLists, trimIndex } from "./index-lists.js";
import { type IndexRules, ReceiptIndex } from "./receipt-index.js";
import { KeyedMutex, runOnce } from "./run-once.js";
import { interrupted, reviveError, storeError } from "./stored-errors.js";

/**
 * The most receipts (stored outcomes of calls with an idempotency key) that one actor can have. It bounds how much of
 * the index one lookup may have to load.
 */
export const MAX_RECEIPTS = 5_000_000;
/**
 * The largest result or error that is stored inside its receipt, in bytes. Larger outcomes go to a list of their own,
 * so that loading the keys of the receipts does not load them.
 */
const INLINE_BYTES = 96;
const RESULTS = `${RESERVED}results`;
/**
 * Receipts expire in groups, called periods. Each period gathers the receipts of `receiptLifetimeMs` divided by this
 * number.
 */
const PERIODS = 4;

/**
 * The stored outcome of one call with an idempotency key. `key` is a hash of that key, and `call` a hash of the method
 * and its arguments. The kind `begun` stands for a method that has committed before its end. With `isApart`, the
 * outcome was too large for the receipt, and `outcome` is its position in the list of results. A later receipt of a key
 * replaces an earlier one.
 */
type Receipt = readonly [key: string, call: string, kind: "ok" | "error" | "begun", outcome: Stored, isApart?: true];

export interface ReceiptRules extends IndexRules {
  readonly receiptLifetimeMs: number;
  countReceipts(actor: string, count: number): void;
}

/**
 * Makes the calls with an idempotency key to one instance take effect only once.
 *
 * The problem: a caller that gets a timeout cannot know whether its call was handled, so it has to repeat the call. The
 * idea: the actor stores a *receipt* with the outcome of each such call. A repetition finds the receipt, and gets the
 * stored outcome without running the method.
 *
 * What has to stay true: a receipt is in the same commit as the writes of its call, so the store has both or neither. A
 * method that commits early stores a receipt of the kind `begun` with that commit. A call that throws without having
 * committed leaves no receipt, and can run again.
 *
 * The receipts are a list, so a commit writes only the newest ones. `runOnce` ties the receipts to the commits of the
 * method, `ReceiptIndex` finds them without loading all, and `stored-errors.ts` converts errors.
 *
 * - A repetition waits for a first call that is still running. It can run after calls that were made later.
 * - The order of an object's fields does not matter when the arguments are compared.
 * - If the first call has thrown after an early commit, a repetition gets the same error. If a crash has interrupted
 *   the first call after an early commit, a repetition fails with `NOT_CONFIRMED`.
 *
 * A running actor keeps 8 bytes for each of its latest receipts, and at most 0.5 MB.
 */
export class Receipts {
  readonly #gate: OutputGate;
  readonly #rules: ReceiptRules;
  readonly #sections: Sections;
  readonly #onAppended: () => void;
  readonly #turns = new KeyedMutex();
  /**
   * Finds the receipts of an idempotency key. Undefined while there are no receipts, and until a call with such a key
   * needs it.
   */
  #index: ReceiptIndex | undefined;
  /**
   * The name of the period (a group of receipts that expire together) that got the last receipt. The next receipt joins
   * it if it is still recent. It may have expired since.
   */
  #latestPeriod: string | undefined;
  #lastLookup: Promise<void> | undefined;
  #loading: Promise<void> | undefined;

  constructor(gate: OutputGate, rules: ReceiptRules, onAppended: () => void) {
    this.#gate = gate;
    this.#rules = rules;
    this.#sections = gate.contents.useSections();
    this.#onAppended = onAppended;
  }

  /** When the oldest receipts expire and have to be removed, in milliseconds since 1970. Infinite if there are none. */
  get nextExpiry(): number {
    const [first] = this.#sections.periods.now.values();
    return first === undefined ? Infinity : this.#expiryOf(first);
  }

  handle(turn: Turn, keyed: KeyedCall, method: string, run: () => unknown): unknown {
    const decide = () => {
      const positions = this.#index?.candidates(keyed.key) ?? [];
      const isNew = Array.isArray(positions) && positions.length === 0;
      if (isNew && this.#lastLookup === undefined) return this.#run(turn, keyed, method, run);
      return this.#inOrder(this.#find(keyed.key, positions)).then(
        (receipt) => (receipt ? this.#replay(receipt, keyed, method) : this.#run(turn, keyed, method, run)),
        refuse,
      );
    };
    if (this.#index === undefined && this.#sections.lists.now.has(RECEIPTS)) {
      this.#loading ??= detached(() => this.#load()).finally(() => {
        this.#loading = undefined;
      });
    }
    const take = () => this.#turns.take(keyed.key, decide);
    return this.#loading === undefined ? take() : this.#loading.then(take, refuse);
  }

  /**
   * Called after the record is loaded. Removes an index whose receipts are gone, which a record can have if it was
   * last written in format 2.
   */
  loaded(): void {
    if (this.#gate.failure === undefined && staleIndexLists(this.#sections).length > 0) this.#tidy();
  }

  stop(): void {
    this.#index?.releaseBefore(Infinity);
  }

  /** Removes the expired receipts, with their results and their index. Call it only inside `OutputGate.amend`. */
  forgetExpired(): void {
    const sections = this.#sections;
    const { periods } = sections;
    // Remove nothing while the index loads. It takes the position of each receipt from the order in which it reads
    // them, so a gap would shift the positions.
    if (this.#loading !== undefined) return;
    for (const [name, period] of periods.now) {
      if (this.#expiryOf(period) > wallTime(this.#rules.clock)) break;
      periods.amend(name, () => undefined);
      trimList(sections, RECEIPTS, period.receipts);
      trimList(sections, RESULTS, period.results);
      this.#index?.releaseBefore(period.receipts);
    }
    if (periods.now.size === 0) {
      for (const name of [RECEIPTS, RESULTS]) discardList(sections, name);
      this.stop();
      this.#index = undefined;
      sections.indexBytes = 0;
    }
    trimIndex(sections);
    this.#rules.countReceipts(this.#gate.name, this.#sections.receipts);
  }

  /**
   * Lets lookups of receipts end in the order in which they began. In a reentrant actor, a later call would otherwise
   * overtake a call whose lookup waits for the store.
   */
  #inOrder(lookup: Promise<Receipt | undefined>): Promise<Receipt | undefined> {
    const ordered = Promise.allSettled([this.#lastLookup, lookup]).then(() => lookup);
    const forget = () => {
      if (this.#lastLookup === ended) this.#lastLookup = undefined;
    };
    const ended: Promise<void> = ordered.then(forget, forget);
    this.#lastLookup = ended;
    return ordered;
  }

  #run(turn: Turn, keyed: KeyedCall, method: string, run: () => unknown): unknown {
    const [{ name }, rules] = [this.#gate, this.#rules];
    if (this.#sections.receipts >= MAX_RECEIPTS) {
      const advice = "Lower receiptLifetimeMs, or spread the calls over more keys";
      throw rules.tooLarge(name, `remembers ${MAX_RECEIPTS} idempotency keys, and did not run ${method}. ${advice}`);
    }
    return runOnce(turn, run, {
      committing: () => {
        if (!turn.hasCommitted) this.#store(keyed, "begun", sized(null));
      },
      returned: (result) => {
        this.#store(keyed, "ok", encode(rules, name, `the result of ${method}`, result));
        return result;
      },
      threw: (error) => {
        // Store the error for repeated calls only if the method has committed early, while it was still running.
        // Otherwise the call has left no trace, like a transaction that was rolled back, and can be tried again.
        if (turn.hasCommitted) this.#store(keyed, "error", sized(storeError(rules, error)));
        throw error;
      },
    });
  }

  #replay([, call, kind, outcome]: Receipt, keyed: KeyedCall, method: string): unknown {
    const [{ name: actor }, rules] = [this.#gate, this.#rules];
    if (call !== keyed.call) {
      const what = `${titleOf(actor)} has handled this idempotencyKey with another method or other arguments`;
      throw new Refusal("INVALID_ARGUMENTS", `${what}, and did not run ${method}. Use a new key for each request.`, {
        actor,
        method,
      });
    }
    if (kind === "ok") return decode(rules, actor, `the result of ${method}`, outcome);
    throw committed(kind === "begun" ? interrupted(actor, method) : reviveError(rules, actor, outcome));
  }

  #store({ call, key }: KeyedCall, kind: Receipt[2], outcome: Sized): void {
    const now = Math.ceil(wallTime(this.#rules.clock));
    this.#gate.amend(() => {
      const isApart = outcome.bytes > INLINE_BYTES;
      const stored: Stored = isApart
        ? [key, call, kind, this.#append(RESULTS, outcome), true]
        : [key, call, kind, outcome.stored];
      const position = this.#append(RECEIPTS, sized(stored));
      this.#index ??= new ReceiptIndex(this.#gate, this.#rules);
      this.#index.add(key);
      this.#notePeriod(now, position + 1);
    });
    this.#rules.countReceipts(this.#gate.name, this.#sections.receipts);
    this.#onAppended();
  }

  #notePeriod(now: number, receipts: number): void {
    const sections = this.#sections;
    const { periods } = sections;
    const results = headOf(sections, RESULTS).end;
    this.#latestPeriod ??= [...periods.now.keys()].at(-1) ?? "";
    const latest = periods.now.get(this.#latestPeriod);
    const isOpen = latest !== undefined && now < latest.since + this.#rules.receiptLifetimeMs / PERIODS;
    if (!isOpen) this.#latestPeriod = `@${now}`;
    const lastAt = Math.max(now, latest?.lastAt ?? 0);
    periods.load(this.#latestPeriod, { since: isOpen ? latest.since : now, lastAt, receipts, results });
    sections.wakeBy(this.nextExpiry);
  }

  #append(name: string, entry: Sized): number {
    const { lists } = this.#sections;
    lists.amend(name, (list = emptyList(this.#rules.newId())) => appended(list, entry, 1), entry.bytes);
    return headOf(this.#sections, name).end - 1;
  }

  #tidy(): void {
    this.#gate.amend((sections) => {
      this.forgetExpired();
      sections.wakeBy(wallTime(this.#rules.clock) + SWEEP_MS);
    });
  }

  async #load(): Promise<void> {
    if (this.nextExpiry <= wallTime(this.#rules.clock)) this.#tidy();
    if (!this.#sections.lists.now.has(RECEIPTS)) return;
    const index = new ReceiptIndex(this.#gate, this.#rules);
    await index.load();
    this.#index = index;
  }

  /**
   * Loads the latest receipt of a key from the positions that the index suggests, and also its outcome if that is
   * stored apart. Undefined if the key has no receipt, or the receipt has expired meanwhile.
   */
  async #find(key: string, candidates: number[] | Promise<number[]>): Promise<Receipt | undefined> {
    const entry = (name: string, at: number) => readEntry(this.#rules.pages, this.#sections, name, at);
    for (const position of (await candidates).sort((one, other) => other - one)) {
      const receipt = (await entry(RECEIPTS, position)) as Receipt | undefined;
      if (receipt?.[0] !== key) continue;
      const outcome = receipt[4] ? await entry(RESULTS, receipt[3] as number) : receipt[3];
      return outcome === undefined ? undefined : [key, receipt[1], receipt[2], outcome];
    }
    return undefined;
  }

  /**
   * When a group of receipts (a period) expires, in milliseconds since 1970. The time stays the same while the period
   * gets more receipts, so that the stored alarm does not change with each call.
   */
  #expiryOf({ lastAt, since }: Period): number {
    const { receiptLifetimeMs } = this.#rules;
    return Math.max(lastAt, since + receiptLifetimeMs / PERIODS) + receiptLifetimeMs;
  }
}

/** Rethrows an error in reading the receipts as a refusal, which tells the caller that its method has not run. */
function refuse(error: unknown): never {
  throw isActorError(error)
    ? new Refusal(error.code, `The idempotencyKey cannot be checked. ${error.message}`, error)
    : error;
}
