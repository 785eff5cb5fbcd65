import { ActorError, DistributedActor, type FailedSend } from "@rollcall/cluster/actors";
import type { Random } from "@rollcall/core";
import { sleep } from "@rollcall/core";
import { between, pick } from "../misbehaving/plan.ts";

/** Each key begins with its type. */
export const WALLETS = ["plain.0", "plain.1", "reentrant.0", "reentrant.1"];
export const typeOf = (key: string): string => key.slice(0, key.indexOf("."));
export const LIST = "history";

/** One plain value that notes all that a wallet has done. Lists, receipts and sends have to agree with it. */
export interface Books {
  balance: number;
  /** The numbers of the calls that have taken effect. A transfer has the number of its call. */
  calls: number[];
  /** Transfers, by the key of the other wallet. */
  sent: Record<string, number[]>;
  credited: Record<string, number[]>;
  refunded: number[];
  /** A copy of the list, and the position of its first entry. */
  entries: number[];
  start: number;
}

export function newBooks(): Books {
  return { balance: 1_000, calls: [], sent: {}, credited: {}, refunded: [], entries: [], start: 0 };
}

export interface Reading {
  readonly found: readonly number[];
  readonly expected: readonly number[];
}

const METHODS = ["transfer", "credit", "append", "commitEarly", "refuse", "trim", "clear", "read", "rest"] as const;

export class Wallet extends DistributedActor.with(...METHODS) {
  readonly #random: Random;

  constructor(_key: string, random: Random) {
    super();
    this.#random = random;
  }

  transfer(call: number, to: string): string {
    const { key, storage } = this.context;
    const amount = 1 + (call % 97);
    storage.send(this.context.entity<Wallet>(typeOf(to), to)).credit(call, amount, key);
    this.#note((books) => {
      books.balance -= amount;
      books.sent[to] = [...(books.sent[to] ?? []), call];
    });
    return this.#count(call);
  }

  /** Decides by chance, so a second run could accept what the first one has rejected. */
  credit(call: number, amount: number, from: string): void {
    this.#note((books) => {
      books.balance += amount;
      books.credited[from] = [...(books.credited[from] ?? []), call];
    });
    if (this.#random() < 0.05) throw new ActorError("STORE_UNAVAILABLE", "A list cannot be loaded.");
    if (this.#random() < 0.3) throw new Error("The wallet rejects the transfer.");
  }

  onSendFailed({ args: [call, amount] }: FailedSend<Parameters<Wallet["credit"]>>): void {
    this.#note((books) => {
      books.balance += amount;
      books.refunded.push(call);
    });
    if (this.#random() < 0.1) throw new Error("The refund fails this time.");
  }

  append(call: number): string {
    const entries = Array.from({ length: pick(this.#random, [1, 20, 70]) }, (_, at) => 100 * call + at);
    this.context.storage.list(LIST).append(...entries);
    this.#note((books) => books.entries.push(...entries));
    return this.#count(call);
  }

  async commitEarly(call: number): Promise<string> {
    const result = this.append(call);
    await this.context.storage.flush();
    await this.#wait();
    if (this.#random() < 0.3) throw new Error("The method fails after its commit.");
    return result;
  }

  /** Keeps a draft open while pages are written and sends are delivered, and then undoes it. */
  async refuse(call: number, to: string): Promise<string> {
    this.transfer(call, to);
    if (this.#random() < 0.3) this.clear();
    else this.trim(10);
    await this.#wait();
    throw new Error("The method fails.");
  }

  trim(keep: number): void {
    this.context.storage.list(LIST).trim(keep);
    this.#note((books) => {
      books.start += books.entries.splice(0, books.entries.length - keep).length;
    });
  }

  clear(): void {
    this.#note((books) => {
      this.context.storage.clear();
      books.entries = [];
      books.start = 0;
    });
  }

  async read(skip: number, isReverse: boolean): Promise<Reading> {
    const list = this.context.storage.list<number>(LIST);
    const { entries } = this.#books();
    const found = isReverse ? [] : await list.slice(skip);
    if (isReverse) for await (const [, entry] of list.entries({ reverse: true })) found.push(entry);
    // A read may leave out what another call has trimmed meanwhile.
    const required = new Set([...this.#books().entries, ...found]);
    const wanted = isReverse ? entries.toReversed() : entries.slice(skip);
    return { found, expected: wanted.filter((entry) => required.has(entry)) };
  }

  rest(): void {
    void this.context.stop();
  }

  /** @returns a result that no other run has. A long one is stored apart from its receipt */
  #count(call: number): string {
    this.#note((books) => books.calls.push(call));
    return String(this.#random()).padEnd(call % 8 === 0 ? 120 : 0);
  }

  #books(): Books {
    return JSON.parse(this.context.storage.get<string>("books") ?? "null") ?? newBooks();
  }

  #note(change: (books: Books) => void): void {
    const books = this.#books();
    change(books);
    this.context.storage.set("books", JSON.stringify(books));
  }

  async #wait(): Promise<void> {
    await sleep(this.context.clock, between(this.#random, 1, 100));
  }
}

export class ReentrantWallet extends Wallet {
  static readonly reentrant = true;
}
