import type { Clock } from "@rollcall/core";
import { describeThrown, excerpt, MAX_MESSAGE, wallTime, withoutSecrets } from "@rollcall/core/internal";
import { type PendingSends, titleOf } from "../../kernel/index.js";
import type { Send } from "../gate/section-forms.js";

/** A failing send counts as stuck once it is this old, in milliseconds. */
export const STUCK_MS = 5_000;
/** How long the report of a stuck send is kept after its next attempt was due, in milliseconds. */
const LASTS_MS = 60_000;
/** The most reports of failing sends that a type keeps on one node. The oldest report is dropped first. */
const REMEMBERED = 1_000;

interface Report {
  readonly sender: string;
  readonly sends: PendingSends;
  /** When the next attempt of the failing send is due, in milliseconds since 1970. */
  readonly at: number;
}

/**
 * Summarises the pending sends to one receiver for reports: the oldest send, and how many there are.
 *
 * @param queue the sends in the record, the oldest first. Must not be empty
 * @param backlog the number of further sends, which wait in an overflow list
 */
export function pendingSends(to: string, queue: readonly Send[], isRejected: boolean, backlog = 0): PendingSends {
  const { at: since, method } = queue[0] as Send;
  return { to: titleOf(to), method, since, count: queue.length + backlog, isRejected };
}

const keyOf = (sender: string, { isRejected, to }: PendingSends) => `${sender} ${isRejected} ${to}`;

/**
 * Remembers the last error of each failing send of one type on this node, in bounded memory, so that the log and
 * `rollcall explain` can say why sends are stuck.
 */
export class StuckSends {
  readonly #clock: Clock;
  readonly #onStuck: (sender: string, sends: PendingSends) => void;
  readonly #reports = new Map<string, Report>();

  constructor(clock: Clock, onStuck: (sender: string, sends: PendingSends) => void) {
    this.#clock = clock;
    this.#onStuck = onStuck;
  }

  /**
   * Records that an attempt for some pending sends has failed, and calls `onStuck` if they are old enough.
   *
   * @param thrown the error. Undefined if an earlier instance of the sender has got the error
   */
  failed(sender: string, pending: PendingSends, thrown: unknown, nextAt = 0): void {
    const now = wallTime(this.#clock);
    const error = thrown ?? this.problemOf(sender, pending) ?? "an attempt of an earlier owner has failed";
    const problem = excerpt(
      withoutSecrets(describeThrown(error).slice(0, 4 * MAX_MESSAGE)),
      2 * MAX_MESSAGE,
    ).toWellFormed();
    const report = { sender, sends: { ...pending, problem }, at: Math.max(now, nextAt) };
    this.moved(sender, pending);
    this.#reports.set(keyOf(sender, pending), report);
    if (this.#reports.size > REMEMBERED) this.#reports.delete(this.#reports.keys().next().value as string);
    if (isStuck(report, now)) this.#onStuck(sender, report.sends);
  }

  moved(sender: string, pending: PendingSends): void {
    this.#reports.delete(keyOf(sender, pending));
  }

  forget(sender: string): void {
    for (const [key, report] of this.#reports) if (report.sender === sender) this.#reports.delete(key);
  }

  problemOf(sender: string, pending: PendingSends): string | undefined {
    return this.#reports.get(keyOf(sender, pending))?.sends.problem;
  }

  /** Returns the reports of the sends that are stuck, the oldest send first. Drops the reports that have expired. */
  list(): Report[] {
    for (const [key, { at }] of this.#reports) if (wallTime(this.#clock) > at + LASTS_MS) this.#reports.delete(key);
    return [...this.#reports.values()]
      .filter((report) => isStuck(report, wallTime(this.#clock)))
      .sort((one, other) => one.sends.since - other.sends.since);
  }
}

const isStuck = ({ at, sends }: Report, now: number) => Math.min(at, now) >= sends.since + STUCK_MS;
