import { setImmediate as turn } from "node:timers/promises";
import type { Message, PubSub } from "./candidate.ts";

const CUSTOMERS = Array.from({ length: 997 }, (_, index) => `customer-${100_000 + index}`);
const STATUSES = ["placed", "paid", "shipped"];
/** The publisher waits until the group before the last one has left. */
const GROUP = 1_000;
const GROUPS = 32;

export interface Published {
  readonly messages: number;
  /** The time of the first message on the clock that all processes share, in nanoseconds. */
  readonly begunAt: bigint;
}

/** Publishes as fast as the candidate can take it. */
export async function publishMany(pubsub: PubSub, ms: number): Promise<Published> {
  const begunAt = process.hrtime.bigint();
  const end = performance.now() + ms;
  const left: Promise<unknown>[] = [];
  let messages = 0;
  while (performance.now() < end) {
    const sentAt = now();
    for (let at = 0; at < GROUP; at++) pubsub.publish(message(messages + at, sentAt));
    messages += GROUP;
    left.push(pubsub.flush());
    if (left.length === GROUPS) await left.shift();
  }
  await Promise.all(left);
  return { messages, begunAt };
}

/** Publishes one message after the other. */
export async function publishSingly(pubsub: PubSub, ms: number): Promise<Published> {
  const begunAt = process.hrtime.bigint();
  const end = performance.now() + ms;
  let messages = 0;
  for (; performance.now() < end; messages++) {
    pubsub.publish(message(messages, now()));
    await pubsub.flush();
    await turn();
  }
  return { messages, begunAt };
}

/** What a subscriber has received since the last report. */
export class Received {
  #messages = 0;
  #lastAt = 0n;
  #delaysUs: number[] = [];
  #isTimed = false;
  #expected = Number.POSITIVE_INFINITY;
  #resolve = () => {};

  readonly onMessage = ({ id, sentAt }: Message): void => {
    if (id !== this.#messages) throw new Error(`Message ${id} arrived in place of ${this.#messages}.`);
    if (this.#isTimed) this.#delaysUs.push((now() - sentAt) / 1_000);
    if (++this.#messages >= this.#expected) this.#done();
  };

  begin(isTimed: boolean): void {
    this.#isTimed = isTimed;
    this.#messages = 0;
    this.#lastAt = 0n;
    this.#delaysUs = [];
    this.#expected = Number.POSITIVE_INFINITY;
  }

  /** Resolves when that many messages have been received. */
  async all({ begunAt, messages }: Published): Promise<{ readonly ms: number; readonly delaysUs: readonly number[] }> {
    this.#expected = messages;
    if (this.#messages >= messages) this.#done();
    else await new Promise<void>((resolve) => (this.#resolve = resolve));
    return { ms: Number(this.#lastAt - begunAt) / 1e6, delaysUs: this.#delaysUs };
  }

  #done(): void {
    if (this.#lastAt === 0n) this.#lastAt = process.hrtime.bigint();
    this.#resolve();
  }
}

function message(id: number, sentAt: number): Message {
  const customer = CUSTOMERS[id % CUSTOMERS.length] as string;
  return { id, customer, status: STATUSES[id % STATUSES.length] as string, amount: (id % 10_000) / 100, sentAt };
}

function now(): number {
  return Number(process.hrtime.bigint());
}
