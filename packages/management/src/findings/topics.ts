import { addressOf, count, excerpt } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { topicsOf } from "./reported.js";
import { duration, enumerate } from "./text.js";

/** How long dropped messages are a finding, in milliseconds. */
const RECENT_MS = 5 * 60_000;

/** A topic as all members report it. */
export interface TopicSummary {
  readonly name: string;
  /** These three are undefined if no member lists the topic: it is no longer used, or there are too many. */
  readonly subscribers: number | undefined;
  readonly received: number | undefined;
  readonly waiting: number | undefined;
  readonly dropped: number;
  /** Whether messages were dropped in the last minutes. */
  readonly isDropping: boolean;
}

/** What happened, and what to do, by reason. */
const REASONS: Readonly<Record<string, readonly [why: string, todo: string]>> = {
  overflow: ["a subscriber is too slow", "Make the loop of the subscriber faster, or raise its option capacity."],
  missed: [
    "they did not arrive",
    "Look for a broken connection or an overloaded node. The subscribers were told of the gap.",
  ],
  invalid: [
    "they do not match the schema, or cannot be decoded",
    "Check that publishers and subscribers have the same schema and the same registered classes.",
  ],
};

function dropsOf({ reports }: ClusterReport) {
  return reports.flatMap(({ node, explanation }) =>
    (topicsOf(explanation).recentDrops ?? []).map((drops) => ({ ...drops, node: addressOf(node) })),
  );
}

/** Topics that drop messages first, then the busiest. */
export function findTopics(clusterReport: ClusterReport): TopicSummary[] {
  const entries = clusterReport.reports.flatMap(({ explanation }) =>
    Object.entries(topicsOf(explanation).topics ?? {}),
  );
  const byName = Map.groupBy(entries, ([name]) => name);
  const drops = Map.groupBy(dropsOf(clusterReport), ({ topic }) => topic);
  const topics = [...new Set([...drops.keys(), ...byName.keys()])].sort().map((name) => {
    const known = byName.get(name)?.map(([, figures]) => figures);
    return {
      name,
      subscribers: known && sum(known.map(({ subscribersHere }) => subscribersHere)),
      received: known && sum(known.map(({ received }) => received)),
      waiting: known && sum(known.map(({ waiting }) => waiting)),
      dropped: sum(drops.get(name)?.map(({ messages }) => messages) ?? []),
      isDropping: drops.get(name)?.some(({ agoMs }) => agoMs < RECENT_MS) ?? false,
    };
  });
  return topics.sort((a, b) => Number(b.isDropping) - Number(a.isDropping) || (b.received ?? 0) - (a.received ?? 0));
}

/** One finding for each reason: a slow node drops messages of many topics at once. */
export function topicFindings(clusterReport: ClusterReport): Finding[] {
  const recent = dropsOf(clusterReport).filter(({ agoMs }) => agoMs < RECENT_MS);
  return Object.entries(REASONS).flatMap(([reason, [why, todo]]): Finding[] => {
    const drops = recent.filter((each) => each.reason === reason);
    if (drops.length === 0) return [];
    const topics = [...new Set(drops.map(({ topic }) => topic))].sort().map((name) => excerpt(name));
    const nodes = [...new Set(drops.map(({ node }) => node))].sort();
    const which = `the ${topics.length === 1 ? "topic" : "topics"} ${enumerate(topics)}`;
    const messages = count(sum(drops.map(({ messages }) => messages)), "message");
    const more = `At least ${messages}, the last one ${duration(Math.min(...drops.map(({ agoMs }) => agoMs)))} ago.`;
    return [
      {
        code: "MESSAGES_DROPPED",
        severity: "warning",
        what: `Messages of ${which} were dropped on ${enumerate(nodes)}: ${why}.`,
        todo,
        more,
      },
    ];
  });
}

function sum(numbers: readonly (number | undefined)[]): number {
  return numbers.reduce<number>((total, number = 0) => total + number, 0);
}
