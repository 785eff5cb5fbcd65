import { addressOf } from "@rollcall/core/internal";
import type { ClusterReport } from "../../../findings/cluster-report.js";
import { causeOf, type PastChange, pastOf } from "../../../findings/history.js";
import type { NodeReport } from "../../../reports.js";

/** A line of the log. */
export interface LogEntry {
  /** Unique in the log. */
  readonly key: string;
  readonly at: number;
  readonly text: string;
  /** Whether a member was lost, or changes were. */
  readonly isBad: boolean;
}

/** Of statuses, and of views. Older ones are dropped. */
const MOST_CHANGES = 200;
/** A node that comes up may still be learning who the members are. That takes less than this time, in milliseconds. */
const ARRIVAL_MS = 100;
/** Members see the same change at different times, but usually not further apart than this, in milliseconds. */
const SAME_MS = 1_000;

type Line = readonly [text: string, isBad?: boolean];

const LINES: Readonly<Record<PastChange["change"], Line>> = {
  joining: ["joins"],
  up: ["is up"],
  leaving: ["is leaving"],
  down: ["is down", true],
  removed: ["has been removed"],
  reachable: ["is reachable again"],
  unreachable: ["is unreachable", true],
  leading: ["leads"],
};

/**
 * What has happened in the cluster, put together from the reports, whichever node has served them.
 *
 * Each report has the latest changes that its node has seen. Only those count that the node saw while it was up: before
 * and after that time it knows a part of the cluster, and elects leaders that never lead. So the log follows one
 * witness, the member that has been up longest. There are two kinds of changes:
 *
 * - A process has each status once, so a status is recorded once. Each member is also a witness of its own status.
 * - Who leads, and who is reachable, are views. They can repeat, and differ in a partition. For the time that the
 *   witness remembers, its views replace those of earlier witnesses, so that the log tells one story.
 */
export class EventLog {
  /** Newest first. */
  entries: readonly LogEntry[] = [];
  /** These are oldest first. */
  #statuses: readonly PastChange[] = [];
  #views: readonly PastChange[] = [];
  /** The ends of the times for which no witness has reported. */
  #gaps: readonly number[] = [];
  #witnessedUntil = Number.POSITIVE_INFINITY;

  /** Adds the changes that the reports have. */
  read(clusterReport: ClusterReport): void {
    const { reports } = clusterReport;
    const own = reports.flatMap((report) =>
      pastOf(report).filter((past) => past.node === report.node && isStatus(past) && past.change !== "joining"),
    );
    const statuses = [...this.#statuses, ...this.#follow(witnessOf(reports)).filter(isStatus), ...own];
    const same = Map.groupBy(statuses, ({ change, node }) => `${change} ${node}`).values();
    const merged = Array.from(same, (seen): PastChange => {
      const [{ change, node = "" }] = seen as [PastChange];
      const cause = change === "down" ? (causeOf(clusterReport, node) ?? seen[0]?.cause) : undefined;
      return { at: Math.min(...seen.map(({ at }) => at)), change, node, cause };
    });
    this.#statuses = latest(merged);
    this.entries = entriesOf(this.#statuses, this.#views, this.#gaps);
  }

  /** Since when a node has led without a break, if the log knows. */
  leaderSince(leader: string | undefined): number | undefined {
    const last = this.#views.findLast(({ change }) => change === "leading");
    return last?.node === leader ? last?.at : undefined;
  }

  /** Takes the views of the witness. @returns all changes that it has seen while it was up */
  #follow(witness: NodeReport | undefined): PastChange[] {
    if (witness?.at === undefined) return [];
    const past = pastOf(witness).toReversed();
    const upAt = past.find(({ change, node }) => change === "up" && node === witness.node)?.at;
    const since = upAt === undefined ? (past[0]?.at ?? witness.at) : upAt + ARRIVAL_MS;
    const firstLeader = past.findLast(({ at, change }) => change === "leading" && at < since);
    // The leader that a newcomer finds is no news, unless the cluster has only just formed.
    const isNews = firstLeader !== undefined && (firstLeader.node === witness.node || firstLeader.at >= (upAt ?? 0));
    const seen = past.filter((each) => each.at >= since || (each === firstLeader && isNews));
    const views = seen.filter((each) => !isStatus(each));
    const earlier = this.#views.filter((old) => old.at < since + SAME_MS && !views.some((view) => isSame(view, old)));
    this.#views = latest([...earlier, ...views]);
    if (since > this.#witnessedUntil + SAME_MS) this.#gaps = [...this.#gaps, since].slice(-MOST_CHANGES);
    this.#witnessedUntil = witness.at;
    return seen;
  }
}

function witnessOf(reports: readonly NodeReport[]): NodeReport | undefined {
  // A member whose own arrival is no longer among its changes has been up longer than they reach back.
  const upForMs = ({ explanation, node, uptimeMs = 0 }: NodeReport) =>
    explanation?.changes.find((each) => each.change === "up" && each.node === node)?.agoMs ?? uptimeMs;
  return reports
    .filter(({ explanation }) => explanation?.status === "up" && !explanation.isClient)
    .toSorted((one, other) => upForMs(other) - upForMs(one))[0];
}

function isStatus({ change }: PastChange): boolean {
  return change !== "leading" && change !== "reachable" && change !== "unreachable";
}

function isSame(one: PastChange, other: PastChange): boolean {
  return one.change === other.change && one.node === other.node && Math.abs(one.at - other.at) < SAME_MS;
}

function latest(changes: readonly PastChange[]): PastChange[] {
  return changes.toSorted((one, other) => one.at - other.at).slice(-MOST_CHANGES);
}

function entriesOf(statuses: readonly PastChange[], views: readonly PastChange[], gaps: readonly number[]): LogEntry[] {
  const lines = [...views.filter(isLoss), ...statuses, ...views.filter((view) => !isLoss(view))].flatMap((change) => {
    const [text, isBad = false] = lineOf(change, statuses) ?? [];
    return text === undefined ? [] : { at: change.at, text, isBad };
  });
  const missing = gaps.map((at) => ({ at, text: "Changes before this time may be missing", isBad: true }));
  const times = new Map<string, number>();
  return [...missing, ...lines]
    .sort((one, other) => one.at - other.at)
    .map((line) => {
      const time = (times.get(line.text) ?? 0) + 1;
      times.set(line.text, time);
      return { ...line, key: `${time} ${line.text}` };
    })
    .reverse()
    .slice(0, MOST_CHANGES);
}

/** Within one millisecond, a member becomes unreachable, then it is down, and then another one leads. */
function isLoss({ change }: PastChange): boolean {
  return change === "unreachable";
}

/** Undefined if a reader does not need the change. */
function lineOf(past: PastChange, statuses: readonly PastChange[]): Line | undefined {
  const { change, node } = past;
  if (node === undefined) return ["No member leads", true];
  // With a backend, a silent member can be down before it is unreachable.
  if (isLoss(past) && statuses.some((each) => each.node === node && each.change === "down" && each.at < past.at))
    return undefined;
  const hasLeft = statuses.some((each) => each.node === node && (each.cause === "left" || each.change === "leaving"));
  // For a reader, a leave is complete with `down`.
  if (hasLeft && change === "removed") return undefined;
  const [text, isBad = false] = hasLeft && change === "down" ? ["has left"] : LINES[change];
  return [`${isFormer(past, statuses) ? "The former process of " : ""}${addressOf(node)} ${text}`, isBad];
}

/** Whether a process that came later runs at the same address at the time of the change. */
function isFormer({ at, node = "" }: PastChange, statuses: readonly PastChange[]): boolean {
  const here = statuses.filter((each) => each.at <= at && addressOf(each.node ?? "") === addressOf(node));
  const newest = here.findLast(({ change }) => change === "joining" || change === "up")?.node;
  if (newest === undefined || newest === node) return false;
  return !here.some((each) => each.node === newest && each.change !== "joining" && each.change !== "up");
}
