import type { ExtensionPeer } from "@rollcall/cluster/extension";
import type { ActorServices } from "@rollcall/cluster/internal";
import { integer, list, text } from "@rollcall/cluster/internal";
import { wallTime } from "@rollcall/core/internal";

/** What nodes tell a node that has just subscribed to a topic, besides what they publish from then on. */
export interface TopicState {
  /** In parts that each fit into one message. */
  snapshot(peer: ExtensionPeer): Iterable<unknown>;
  restore(from: string, part: unknown): void;
  /** The node has left or is down. */
  gone?(nodeId: string): void;
  /** The system stops. */
  stop?(): void;
}

interface Stamped {
  readonly stamp: number;
  readonly from: string;
  readonly value: unknown;
}

/**
 * The time for stamps, in microseconds. It follows the clock that is furthest ahead, because nodes send their time with
 * each subscription. So a node can stamp a value as the latest without knowing the values before it, even if the
 * clocks of the machines differ.
 */
export class StampClock {
  readonly #services: ActorServices;
  #offset: number;
  #least = 0;

  constructor(services: ActorServices) {
    const { clock } = services.node;
    this.#services = services;
    this.#offset = 1_000 * (wallTime(clock) - clock.now());
  }

  now(): number {
    return Math.max(this.#least, Math.round(1_000 * this.#services.turnTime + this.#offset));
  }

  /** Another node has sent its time. */
  follow(time: number): void {
    this.#least = Math.max(this.#least, time);
    this.#offset = Math.max(this.#offset, time - 1_000 * this.#services.node.clock.now());
  }
}

/** The last value of a topic. Values are stamped, so that all nodes agree on the last one if several nodes publish. */
export class LastValue implements TopicState {
  readonly #onRestored: (from: string, value: unknown) => void;
  #last: Stamped | undefined;
  /** Values up to this stamp were released. */
  #releasedUpTo = 0;
  /** Whether the topic was released and has not been used since. It is then kept only for its subscribers. */
  isReleased = false;

  /** @param onRestored called if another node has a later value */
  constructor(onRestored: (from: string, value: unknown) => void) {
    this.#onRestored = onRestored;
  }

  get value(): Stamped | undefined {
    return this.#last;
  }

  /** The lowest stamp that is later than all known ones. */
  get nextStamp(): number {
    return (this.#last?.stamp ?? this.#releasedUpTo) + 1;
  }

  /** Forgets the value, unless it is later than the stamp. */
  release(stamp: number): void {
    if (stamp < this.nextStamp - 1) return;
    this.#last = undefined;
    this.#releasedUpTo = stamp;
    this.isReleased = true;
  }

  /** @returns whether the value is later than the known one */
  offer(stamped: Stamped): boolean {
    const { from, stamp } = stamped;
    const last = this.#last;
    if (stamp <= this.#releasedUpTo) return false;
    if (last !== undefined && (stamp < last.stamp || (stamp === last.stamp && from <= last.from))) return false;
    this.#last = stamped;
    this.isReleased = false;
    return true;
  }

  *snapshot(): Iterable<unknown> {
    if (this.#last !== undefined) yield [this.#last.stamp, this.#last.from, this.#last.value];
  }

  restore(_from: string, part: unknown): void {
    const [stamp, publisher, value] = list(part);
    const from = text(publisher);
    if (this.offer({ stamp: integer(stamp), from, value })) this.#onRestored(from, value);
  }
}
