import type { Random } from "@rollcall/core";
import type { Application } from "./application-plan.ts";
import { type Call, chainOf, type Work } from "./work.ts";

export const ACCOUNTS = 500;
/** A fifth of the calls to rooms go to the first rooms. */
const POPULAR_ROOMS = 20;
/** A room calls only one of the next rooms, so rooms cannot deadlock. */
const NEIGHBOURS = 100;
const QUICK_MS = 30;
const SLOW_MS = 3_000;

/** The random calls of an application. The keys of both types are `k0`, `k1` and so on. */
export class Traffic {
  readonly #app: Application;
  readonly #random: Random;
  /** Until when a slow call may hold up each entity that handles one call at a time. */
  readonly #busyUntil = new Map<string, number>();

  constructor(app: Application, random: Random) {
    this.#app = app;
    this.#random = random;
  }

  /** No slow call queues behind another slow call. The two calls could exceed the timeout of 5 s without any move. */
  nextCall(now: number): Call {
    const call = this.#anyCall();
    const chain = chainOf(call);
    const serial = chain.filter(({ type }) => type === "account" || !this.#app.reentrant);
    const names = serial.map(({ key, type }) => `${type} ${key}`);
    const isSlow = chain.some(({ ms = 0 }) => ms > QUICK_MS);
    const waits = names.some((name) => (this.#busyUntil.get(name) ?? 0) > now);
    if (isSlow && waits) return this.nextCall(now);
    if (isSlow || waits) for (const name of names) this.#busyUntil.set(name, now + SLOW_MS);
    return call;
  }

  #anyCall(): Call {
    const { nestedShare, reentrant, rooms } = this.#app;
    if (this.#random() < 0.25) return this.account(this.#any());
    const isPopular = this.#random() < 0.2;
    const at = isPopular ? this.#below(POPULAR_ROOMS) : POPULAR_ROOMS + this.#below(rooms - POPULAR_ROOMS - NEIGHBOURS);
    // Slow calls would overload a popular room that handles one call at a time.
    if (isPopular && !reentrant) return room(at, this.#quick());
    if (this.#random() >= nestedShare) return room(at, this.#any());
    const back = reentrant && this.#random() < 0.3 ? room(at) : undefined;
    const [outer, inner] = this.#random() < 0.5 ? [this.#any(), this.#quick()] : [this.#quick(), this.#any()];
    const next =
      this.#random() < 0.5 ? this.account(inner) : room(at + 1 + this.#below(NEIGHBOURS), { ...inner, next: back });
    return room(at, { ...outer, next });
  }

  account(work: Work = {}): Call {
    return { ...work, type: "account", key: `k${this.#below(ACCOUNTS)}` };
  }

  taskMs(): number {
    return 1_000 + 100 * this.#below(141);
  }

  #quick(): Work {
    return { queryMs: this.#app.queryMs, ms: this.#upTo(QUICK_MS) };
  }

  #any(): Work {
    return this.#random() < this.#app.slowShare ? { ...this.#quick(), ms: this.#upTo(SLOW_MS) } : this.#quick();
  }

  #upTo(ms: number): number {
    return 10 * this.#below(ms / 10 + 1);
  }

  #below(count: number): number {
    return Math.floor(this.#random() * count);
  }
}

export function room(number: number, work: Work = {}): Call {
  return { ...work, type: "room", key: `k${number}` };
}
