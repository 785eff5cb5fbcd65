import { addressOf, count } from "@rollcall/core/internal";
import type { PastChange } from "../../../findings/history.js";
import type { EventReport } from "../../../reports.js";

/** A line of the log. */
export interface LogEntry {
  /** Unique in the log. */
  readonly number: number;
  readonly at: number;
  readonly text: string;
  /** Whether a member was lost, or events were. */
  readonly isBad: boolean;
  /** Undefined for remarks. */
  readonly change?: PastChange;
}

/** Older entries are dropped. */
const MOST_ENTRIES = 200;
/** Nodes see the same change at different times, but not further apart than this. */
const SAME_MS = 5_000;

type Line = readonly [text: string, isBad?: boolean];

const CHANGES: Readonly<Record<PastChange["change"], Line>> = {
  joining: ["joins"],
  up: ["is up"],
  leaving: ["is leaving"],
  down: ["is down", true],
  removed: ["has been removed"],
  reachable: ["is reachable again"],
  unreachable: ["is unreachable", true],
  leading: ["leads"],
};

const LEFT: Line = ["has left"];

/** What has happened: events as they come, and from the history what happened while there was no connection. */
export class EventLog {
  /** Newest first. */
  entries: readonly LogEntry[] = [];
  #number = 0;
  /** When the latest connection began. What happened before it may be missing. */
  #connectedAt: number | undefined;

  add(event: EventReport): void {
    const { at } = event;
    if (event.kind === "snapshot") this.#connectedAt = at;
    else if (event.kind === "lagged") this.note(at, `${count(event.missed, "event")} missed`, true);
    else if (event.kind === "terminated") this.note(at, "This node has ended", event.reason === "downed");
    else if (event.kind === "leadership") this.#change({ at, node: event.to, change: "leading" });
    else if (event.kind === "reachability") {
      this.#change({ at, node: event.member.node, change: event.member.reachability });
    } else if (event.from !== event.to) {
      // Otherwise, only the position among the members has changed.
      const cause = event.cause ?? (event.from === "leaving" ? "left" : undefined);
      this.#change({ at, node: event.member.node, change: event.to, cause });
    }
  }

  /**
   * Adds what happened before the latest connection, unless it is known.
   *
   * @param isSilent whether no events arrive, so that the history is the only source
   */
  fill(history: readonly PastChange[], isSilent = false): void {
    const until = isSilent ? Number.POSITIVE_INFINITY : this.#connectedAt;
    if (until === undefined) return;
    this.#connectedAt = undefined;
    const isKnown = ({ at, node, change }: PastChange) =>
      this.entries.some(
        (entry) => entry.change?.node === node && entry.change?.change === change && Math.abs(entry.at - at) < SAME_MS,
      );
    const missing = history.filter((change) => change.at < until && !isKnown(change));
    for (const change of missing.toReversed()) this.#change(change);
  }

  /** Since when a node has led without a break, if the log knows. */
  leaderSince(leader: string | undefined): number | undefined {
    const latest = this.entries.find(({ change }) => change?.change === "leading");
    return latest?.change?.node === leader ? latest?.at : undefined;
  }

  /** Adds a line. Without a change, it is a remark. */
  note(at: number, text: string, isBad = false, change?: PastChange): void {
    const entry = { number: ++this.#number, at, text, isBad, ...(change && { change }) };
    const entries = [entry, ...this.entries].sort((a, b) => b.at - a.at || b.number - a.number);
    this.entries = entries.slice(0, MOST_ENTRIES);
  }

  #change(change: PastChange): void {
    const { at, node } = change;
    if (node === undefined) {
      this.note(at, "No member leads", true, change);
      return;
    }
    const earlier = this.entries.flatMap((entry) => (entry.change?.node === node ? entry.change : []));
    const hasLeft = [change, ...earlier].some((each) => each.cause === "left" || each.change === "leaving");
    // For a reader, a leave is complete with `down`.
    if (hasLeft && change.change === "removed") return;
    const [text, isBad] = hasLeft && change.change === "down" ? LEFT : CHANGES[change.change];
    const address = addressOf(node);
    const joined = this.entries.find(
      (entry) => entry.at <= at && entry.change?.change === "joining" && addressOf(entry.change.node ?? "") === address,
    );
    const isFormer = change.change !== "joining" && joined !== undefined && joined.change?.node !== node;
    this.note(at, `${isFormer ? "The former process of " : ""}${address} ${text}`, isBad, change);
  }
}
