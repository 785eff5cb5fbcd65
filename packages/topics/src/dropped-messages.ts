import type { Clock } from "@rollcall/core";

/** Number of entries that are remembered. */
const MAX_RECENT = 20;

/**
 * - `overflow`: the queue of a subscriber was full
 * - `missed`: messages of another node did not arrive
 * - `invalid`: the value did not match the schema, or could not be decoded
 */
export type DropReason = "overflow" | "missed" | "invalid";

/** Counts messages of one topic that a subscriber does not get. */
export type OnDrop = (reason: DropReason, messages: number) => void;

interface Drops {
  readonly topic: string;
  readonly reason: DropReason;
  readonly messages: number;
  readonly at: number;
}

/** The messages that subscribers of this node did not get. The figures outlast subscriptions and topics. */
export class DroppedMessages {
  readonly #clock: Clock;
  readonly #totals: Record<DropReason, number> = { overflow: 0, missed: 0, invalid: 0 };
  /** By reason and topic, oldest first. */
  readonly #recent = new Map<string, Drops>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(topic: string, reason: DropReason, messages: number): void {
    if (messages === 0) return;
    this.#totals[reason] += messages;
    const key = `${reason} ${topic}`;
    const before = this.#recent.get(key)?.messages ?? 0;
    this.#recent.delete(key);
    this.#recent.set(key, { topic, reason, messages: before + messages, at: this.#clock.now() });
    const [oldest = key] = this.#recent.keys();
    if (this.#recent.size > MAX_RECENT) this.#recent.delete(oldest);
  }

  explain() {
    const now = this.#clock.now();
    const recent = [...this.#recent.values()].map(({ at, ...drops }) => ({ ...drops, agoMs: Math.round(now - at) }));
    return { dropped: { ...this.#totals }, recentDrops: recent.reverse() };
  }
}
