import { detached, wallTime } from "@rollcall/core";
import { committed, isActorError, Refusal } from "../../actor-error.js";
import { titleOf } from "../../actor-title.js";
import type { KeyedCall } from "../../interception/output-scope.js";
import type { Stored } from "../../values/stored-values.js";
import type { OutputGate, Turn } from "../gate/output-gate.js";
import type { ListHead, Period } from "../gate/section-forms.js";
import { decode, encode, type Sized, sized } from "../gate/section-values.js";
import { RECEIPTS, RESERVED, type Sections } from "../gate/sections.js";
import { appended, emptyList, nameOfRange, pagesOf, trimmed } from "../lists/list-head.js";
import { readList } from "../lists/list-reader.js";
import type { ListRules } from "../lists/pages.js";
import { runOnce, Turns } from "./run-once.js";
import { interrupted, reviveError, storeError } from "./stored-errors.js";

/** The keys of all receipts are in memory while their actor runs. */
export const MAX_RECEIPTS = 1_000_000;
/** Larger outcomes have a list of their own, so that loading the keys does not load them. */
const INLINE_BYTES = 96;
const RESULTS = `${RESERVED}results`;
/** Receipts expire in so many periods of their lifetime. */
const PERIODS = 4;

/** With `isApart`, the outcome is a position in the list of results. A later receipt of a key replaces an earlier one. */
type Receipt = readonly [key: string, call: string, kind: "ok" | "error" | "begun", outcome: Stored, isApart?: true];

export interface ReceiptRules extends ListRules {
  readonly receiptLifetimeMs: number;
  countReceipts(actor: string, count: number): void;
}

/** The outcomes of the calls with an idempotency key to one instance. They are a list, so a commit writes only its tail. */
export class Receipts {
  readonly #gate: OutputGate;
  readonly #rules: ReceiptRules;
  readonly #sections: Sections;
  readonly #onAppended: () => void;
  readonly #turns = new Turns();
  /** The position of each key, the earliest first. */
  readonly #positions = new Map<string, number>();
  #index: "missing" | Promise<void> | "loaded";

  constructor(gate: OutputGate, rules: ReceiptRules, onAppended: () => void) {
    this.#gate = gate;
    this.#rules = rules;
    this.#sections = gate.contents.useSections();
    this.#onAppended = onAppended;
    this.#index = this.#sections.receipts === 0 ? "loaded" : "missing";
  }

  /** When the oldest receipts expire, in milliseconds since 1970. */
  get nextExpiry(): number {
    const [first] = this.#sections.periods.now.values();
    return first === undefined ? Infinity : this.#expiryOf(first);
  }

  handle(turn: Turn, keyed: KeyedCall, method: string, run: () => unknown): unknown {
    const decide = () => {
      const position = this.#positions.get(keyed.key);
      if (position === undefined) return this.#run(turn, keyed, method, run);
      return this.#find(position).then(
        (receipt) => (receipt ? this.#replay(receipt, keyed, method) : this.#run(turn, keyed, method, run)),
        refuse,
      );
    };
    if (this.#index === "missing") this.#index = detached(() => this.#load());
    const take = () => this.#turns.take(keyed.key, decide);
    return this.#index === "loaded" ? take() : this.#index.then(take, refuse);
  }

  /** Only inside an amendment. */
  forgetExpired(): void {
    const { dead, lists, periods } = this.#sections;
    for (const [name, period] of periods.now) {
      // The index that is being loaded would keep the positions of a deleted list.
      if (this.#expiryOf(period) > wallTime(this.#rules.clock) || this.#index instanceof Promise) break;
      periods.amend(name, () => undefined);
      lists.amend(RECEIPTS, (list) => list && trimmed(list, period.receipts));
      lists.amend(RESULTS, (list) => list && trimmed(list, period.results));
      for (const [key, position] of this.#positions)
        if (position >= period.receipts || !this.#positions.delete(key)) break;
    }
    for (const name of periods.now.size === 0 ? [RECEIPTS, RESULTS] : []) {
      const pages = pagesOf(this.#head(name));
      lists.amend(name, () => undefined);
      if (pages !== undefined) dead.amend(nameOfRange(pages), () => pages);
    }
    this.#rules.countReceipts(this.#gate.name, this.#sections.receipts);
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
    this.#gate.amend((sections) => {
      const rest = outcome.bytes > INLINE_BYTES ? [this.#append(RESULTS, outcome), true] : [outcome.stored];
      const position = this.#append(RECEIPTS, sized([key, call, kind, ...rest]));
      this.#note(key, position);
      const last = [...sections.periods.now.values()].at(-1);
      const since = last !== undefined && now < last.since + this.#rules.receiptLifetimeMs / PERIODS ? last.since : now;
      const period = {
        since,
        lastAt: Math.max(now, last?.lastAt ?? 0),
        receipts: position + 1,
        results: this.#head(RESULTS).end,
      };
      sections.periods.amend(`@${since}`, () => period);
      sections.wakeBy(this.nextExpiry);
    });
    this.#rules.countReceipts(this.#gate.name, this.#sections.receipts);
    this.#onAppended();
  }

  #append(name: string, entry: Sized): number {
    const { lists } = this.#sections;
    lists.amend(name, (list = emptyList(this.#rules.newId())) => appended(list, entry, 1), entry.bytes);
    return this.#head(name).end - 1;
  }

  #note(key: string, position: number): void {
    this.#positions.delete(key);
    this.#positions.set(key, position);
  }

  async #load(): Promise<void> {
    try {
      if (this.nextExpiry <= wallTime(this.#rules.clock)) this.#gate.amend(() => this.forgetExpired());
      for await (const { entries, from } of this.#read(RECEIPTS, 0, Infinity)) {
        for (const [at, receipt] of entries.entries()) this.#note((receipt as Receipt)[0], from + at);
      }
      this.#index = "loaded";
    } catch (error) {
      this.#index = "missing";
      throw error;
    }
  }

  /** With its outcome in place. Undefined if it has expired meanwhile. */
  async #find(position: number): Promise<Receipt | undefined> {
    const entry = async (name: string, at: number) => (await this.#read(name, at, at + 1).next()).value?.entries[0];
    const receipt: Receipt | undefined = await entry(RECEIPTS, position);
    if (!receipt?.[4]) return receipt;
    const outcome: Stored | undefined = await entry(RESULTS, receipt[3] as number);
    return outcome === undefined ? undefined : [receipt[0], receipt[1], receipt[2], outcome];
  }

  #read(name: string, from: number, to: number) {
    return readList(this.#rules.pages, this.#head(name), { from, to }, () => this.#head(name));
  }

  #head(name: string): ListHead {
    return this.#sections.lists.now.get(name) ?? emptyList("");
  }

  /** It stays the same while the period fills, so that the alarm does. */
  #expiryOf({ lastAt, since }: Period): number {
    const { receiptLifetimeMs } = this.#rules;
    return Math.max(lastAt, since + receiptLifetimeMs / PERIODS) + receiptLifetimeMs;
  }
}

/** The receipts cannot be read, so the method has not begun. */
function refuse(error: unknown): never {
  throw isActorError(error)
    ? new Refusal(error.code, `The idempotencyKey cannot be checked. ${error.message}`, error)
    : error;
}
