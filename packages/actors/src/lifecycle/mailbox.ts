import { Queue } from "@rollcall/core/internal";
import type { Delivery } from "../calls/delivery.js";

/** The calls that wait for one actor, in order. */
export class Mailbox {
  /** Approximate memory use of the calls. */
  bytes = 0;
  readonly #calls = new Queue<Delivery>();
  /** Counts the calls in the mailboxes of all actors of a class. */
  readonly #total: { waiting: number };
  /** Number of calls that were given up behind the first one. Too high if some were in progress already. */
  #givenUp = 0;

  constructor(total: { waiting: number }) {
    this.#total = total;
  }

  get length(): number {
    return this.#calls.length;
  }

  push(call: Delivery): void {
    this.#calls.push(call);
    this.#total.waiting++;
    this.bytes += call.bytes;
  }

  /** The mailbox must not be empty. */
  shift(): Delivery {
    const call = this.#calls.shift() as Delivery;
    this.#total.waiting--;
    this.bytes -= call.bytes;
    return call;
  }

  /** Removes all calls. @returns those that were not given up */
  drain(): Delivery[] {
    this.#total.waiting -= this.length;
    this.bytes = 0;
    this.#givenUp = 0;
    return this.#calls.drain().filter((call) => call.isGivenUp !== true);
  }

  /** A caller has given up. Calls mostly expire in order; the others are removed together, which bounds the work. */
  noteGivenUp(): void {
    const { length } = this;
    while (this.length > 0 && this.#calls.at(0).isGivenUp === true) this.shift();
    if (this.length === length) this.#givenUp++;
    if (this.hasGivenUp && this.#givenUp * 2 >= this.length) this.sweep();
  }

  /** Whether {@link sweep} may find a call of which the mailbox was told. */
  get hasGivenUp(): boolean {
    return this.#givenUp > 0;
  }

  /** Removes the calls that were given up. */
  sweep(): void {
    for (const call of this.drain()) this.push(call);
  }
}
