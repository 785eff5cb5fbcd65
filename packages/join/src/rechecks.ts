import type { Random } from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/internal";
import type { EndpointRecord } from "./endpoint-record.js";

/** The delays between rechecks. They are shorter for a lone node, which has nothing else to try. */
const ALONE = exponentialBackoff({ initialMs: 250, maxMs: 3_000, settleAfter: 32, settledMs: 30_000 });
const JOINED = exponentialBackoff({ initialMs: 1_000, factor: 2, maxMs: 60_000 });

/**
 * Decides when to dial an endpoint again that has led to this node or to a member, although it is not their address.
 * It may be a virtual IP, which leads to another node the next time. One endpoint is dialled at a time, so that the
 * cost does not grow with the listing.
 */
export class Rechecks {
  readonly #random: Random;
  #count = 0;
  #dueAt: number | undefined;
  #wasAlone = true;

  constructor(random: Random) {
    this.#random = random;
  }

  /** @returns the endpoint to dial now, or the time at which to ask again */
  next(aliases: readonly EndpointRecord[], isAlone: boolean, now: number): EndpointRecord | number {
    if (aliases.length === 0 || isAlone !== this.#wasAlone) {
      this.#count = 0;
      this.#dueAt = undefined;
    }
    this.#wasAlone = isAlone;
    if (aliases.length === 0 || aliases.some(({ underWay }) => underWay)) return Number.POSITIVE_INFINITY;
    this.#dueAt ??= now + (isAlone ? ALONE : JOINED).delayMs(++this.#count, this.#random);
    if (this.#dueAt > now) return this.#dueAt;
    this.#dueAt = undefined;
    return aliases.reduce((oldest, record) => (record.answeredAt < oldest.answeredAt ? record : oldest));
  }
}
