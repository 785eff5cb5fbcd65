import { Queue } from "@rollcall/core/internal";
import type { Delivery } from "../calls/delivery.js";
import type { ActorGroup } from "./actor-group.js";
import type { WaitingBytes } from "./waiting-bytes.js";

/** The calls that wait for one actor, in order. */
export class Mailbox {
  /** Approximate memory use of the calls of other nodes, and of all calls. */
  bytes = 0;
  heldBytes = 0;
  readonly #memory: WaitingBytes;
  readonly #calls = new Queue<Delivery>();
  /** Counts the calls in the mailboxes of all actors of a class. */
  readonly #group: ActorGroup;
  /** Number of calls that were given up behind the first one. Too high if some were in progress already. */
  #givenUp = 0;

  constructor(group: ActorGroup, memory: WaitingBytes) {
    this.#memory = memory;
    this.#group = group;
  }

  get length(): number {
    return this.#calls.length;
  }

  /** The mailbox must not be empty. */
  get first(): Delivery {
    return this.#calls.at(0);
  }

  /** The calls that were not given up. */
  *[Symbol.iterator](): Iterator<Delivery> {
    for (let at = 0; at < this.length; at++) {
      const call = this.#calls.at(at);
      if (call.isGivenUp !== true) yield call;
    }
  }

  push(call: Delivery): void {
    this.#calls.push(call);
    this.#group.countWaiting(1);
    this.bytes += call.bytes;
    this.#hold(call.heldBytes ?? 0);
  }

  /** The mailbox must not be empty. */
  shift(): Delivery {
    const call = this.#calls.shift() as Delivery;
    this.#group.countWaiting(-1);
    this.bytes -= call.bytes;
    this.#hold(0 - (call.heldBytes ?? 0));
    return call;
  }

  /** Removes all calls. @returns those that were not given up */
  drain(): Delivery[] {
    this.#group.countWaiting(0 - this.length);
    this.bytes = 0;
    this.#hold(0 - this.heldBytes);
    this.#givenUp = 0;
    return this.#calls.drain().filter((call) => call.isGivenUp !== true);
  }

  /** A caller has given up. Calls mostly expire in order; the others are removed together, which bounds the work. */
  noteGivenUp(): void {
    const { length } = this;
    while (this.length > 0 && this.first.isGivenUp === true) this.shift();
    if (this.length === length) this.#givenUp++;
    if (this.hasGivenUp && this.#givenUp * 2 >= this.length) this.sweep();
  }

  /** Whether {@link sweep} may find a call of which the mailbox was told. */
  get hasGivenUp(): boolean {
    return this.#givenUp > 0;
  }

  /** Removes the calls that were given up, and the refused ones. */
  sweep(refused?: ReadonlySet<Delivery>): void {
    for (const call of this.drain()) if (refused?.has(call) !== true) this.push(call);
  }

  #hold(bytes: number): void {
    this.heldBytes += bytes;
    this.#memory.add(bytes);
  }
}
