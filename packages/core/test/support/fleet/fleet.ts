import type { Random } from "@rollcall/core";
import type { Outcome } from "@rollcall/core/traffic/internal";

/** In per cent. Both bounds are included. */
export type Range = readonly [least: number, most: number];

/** A call whose time and outcome the user decides, whichever instance gets it. It uses no slot, and is not counted. */
export interface UserCall {
  readonly ms: number;
  readonly outcome: Outcome;
  /** The instance of this key becomes the watched one. */
  readonly key?: string;
}

/**
 * A service, its load and its trouble. Instances and clients are numbered from 0, and `now` is in virtual milliseconds.
 * Calls arrive at random times, each at a random client.
 */
export interface Fleet {
  readonly instances: number;
  /** An instance serves so many calls at once, and queues the others. */
  readonly slots: number;
  /** An instance fails a call at once if so many are queued. */
  readonly maxQueue?: number;
  readonly weight?: (instance: number) => number;
  readonly priority?: (instance: number) => number;
  /** Instances and clients are spread evenly over so many zones. */
  readonly zones?: number;
  /** The time that the network adds to a response. */
  readonly distanceMs?: (instance: number) => number;

  /** Each number of clients is a row. */
  readonly clients: readonly number[];
  readonly seconds: number;
  /** Of all clients together. */
  readonly callsPerSecond: number | ((now: number) => number);
  /** The time for which a call uses a slot of a healthy instance. */
  readonly workMs: (random: Random) => number;
  readonly timeoutMs: number;
  /** Whether a timeout is a plain `abort()`, which says nothing about the instance. */
  readonly aborts?: boolean;
  /** Turns a call into a long poll or a stream that stays open for so long. It uses no slot, and is not counted. */
  readonly openMs?: (random: Random) => number | undefined;
  /** Each client first opens so many streams, which never end. */
  readonly streams?: number;
  readonly key?: (random: Random) => number | undefined;
  readonly userCall?: (random: Random, now: number) => UserCall | undefined;
  /** The part of the calls that every instance rightly rejects. */
  readonly notFound?: number;

  /** When counting begins, and with it `slowdown`, `fails`, `hangs` and `joins`. */
  readonly fromMs: number;
  /** Whether `slowdown` and `fails` apply before `fromMs`, too. */
  readonly startsTroubled?: boolean;
  /** Multiplies the time of a call. */
  readonly slowdown?: (instance: number, now: number) => number;
  /** When an instance that pauses finishes the work that is due at `now`. */
  readonly instanceWakesAt?: (instance: number, now: number) => number;
  /** Whether the instance responds at once, and wrongly. */
  readonly fails?: (instance: number, random: Random) => boolean;
  /** What the client takes a wrong response for. It counts as a failed call in any case. Default: `failed`. */
  readonly failsAs?: (random: Random) => Outcome;
  readonly hangs?: (instance: number) => boolean;
  /** Whether one more instance joins. */
  readonly joins?: boolean;
  /** When a client that pauses does what is due at `now`. */
  readonly clientWakesAt?: (client: number, now: number) => number;
  /** Added to the clocks of the clients. */
  readonly clockOffsetMs?: (now: number) => number;

  /** Chooses the calls whose share is measured. Default: those to the first instance. */
  readonly isWatched?: (instance: number, client: number) => boolean;
  /** A fleet with a share is judged by that alone, because the references know no weights and no zones. */
  readonly share?: Range;
  /** Replaces `share` for a single client, whose calls in flight shift the shares further. */
  readonly shareWithOneClient?: Range;
  /** When the watched instance is healthy again. It then has to get its share back. */
  readonly recoversAtMs?: number;
}

/** By their names. Each has only what differs from {@link USUAL_FLEET}. */
export type Fleets = Readonly<Record<string, Partial<Fleet>>>;

/** Draws times with this mean. */
export const exponential = (meanMs: number) => (random: Random) => -meanMs * Math.log(1 - random());

/** Ten healthy instances, of whose capacity the calls use half. */
export const USUAL_FLEET: Fleet = {
  instances: 10,
  slots: 4,
  clients: [1, 50, 1_000],
  seconds: 60,
  callsPerSecond: 1_000,
  workMs: exponential(20),
  timeoutMs: 5_000,
  fromMs: 5_000,
};
