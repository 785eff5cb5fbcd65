import { count, grouped } from "@rollcall/core/internal";
import { type ClusterReport, reportOf } from "../../../findings/cluster-report.js";
import { entitiesOf } from "../../../findings/entities.js";
import { causeOf } from "../../../findings/history.js";
import { processText } from "../../../findings/processes.js";
import { isTrouble, type ReachabilityMatrix } from "../../../findings/reachability.js";
import { findSingletons } from "../../../findings/singletons.js";
import { spareNotes } from "../../../findings/spares.js";
import { clockTime, duration, latency, megabytes } from "../../../findings/text.js";
import type { MemberReport, NodeReport } from "../../../reports.js";
import { type Child, element } from "./dom.js";
import { type Column, type TableOptions, table } from "./table.js";

/** In larger clusters, members of which there is nothing special to say are hidden until the reader asks for them. */
const ALL_SHOWN = 20;

interface Row {
  readonly member: MemberReport;
  readonly report: NodeReport | undefined;
  /** The number of members that report how they see this one, and that reach it. */
  readonly observers: number;
  readonly reachedBy: number;
  /** The number of the other members, including those without a report. */
  readonly others: number;
  readonly singletons: readonly string[];
  readonly hasLeft: boolean;
  /** Undefined unless it is a spare. */
  readonly spare: string | undefined;
  /** Undefined if it does not lead, or has led since before the page was opened. */
  readonly leaderSince: number | undefined;
}

/** The members with their own reports. */
export function membersView(
  clusterReport: ClusterReport,
  { rows: sights }: ReachabilityMatrix,
  leaderSince: number | undefined,
): Child[] {
  const singletons = Map.groupBy(
    findSingletons(clusterReport).filter(({ isUnconfirmed }) => !isUnconfirmed),
    ({ runsOn }) => runsOn,
  );
  const spares = spareNotes(clusterReport);
  const rows = clusterReport.cluster.members.map((member, index): Row => {
    const seen = sights.map((row) => row[index]).filter((sight) => sight !== "self" && sight !== "unknown");
    return {
      member,
      report: reportOf(clusterReport, member.node),
      observers: seen.length,
      others: sights.length - 1,
      reachedBy: seen.filter((sight) => !isTrouble(sight)).length,
      singletons: (singletons.get(member.address) ?? []).map(({ name }) => name),
      spare: spares.get(member.node),
      hasLeft: member.status === "down" && causeOf(clusterReport, member.node) === "left",
      leaderSince: member.isLeader ? leaderSince : undefined,
    };
  });
  const [special, usual] =
    rows.length <= ALL_SHOWN ? [rows, []] : [rows.filter(isSpecial), rows.filter((row) => !isSpecial(row))];
  return [
    scrolling("Members", special),
    usual.length > 0 &&
      element(
        "details",
        {},
        element("summary", {}, `${count(usual.length, "other member")}, up and reachable`),
        scrolling("Other members", usual),
      ),
    clusterReport.leftOut > 0 &&
      element("p", { class: "quiet" }, `${count(clusterReport.leftOut, "member")} not asked for a report.`),
  ];
}

/** The table has too many columns for a narrow window. The keyboard can scroll it, too. */
function scrolling(label: string, rows: readonly Row[]): HTMLElement {
  return element(
    "div",
    { class: "wide", role: "group", tabindex: 0, "aria-label": label },
    table({ ...OPTIONS, rows }),
  );
}

function isSpecial({ member, observers, reachedBy, report, singletons, spare }: Row): boolean {
  const { isLeader, isSelf, status } = member;
  return (
    isLeader ||
    isSelf ||
    spare !== undefined ||
    status !== "up" ||
    reachedBy < observers ||
    report?.error !== undefined ||
    singletons.length > 0
  );
}

const COLUMNS: readonly Column<Row>[] = [
  {
    title: "Member",
    cell: ({ member, leaderSince, spare }) => [
      element("span", { class: "address", title: member.node }, member.address),
      member.isLeader &&
        element("span", { class: "tag" }, leaderSince ? `leader since ${clockTime(leaderSince)}` : "leader"),
      member.isSelf && element("span", { class: "tag quiet" }, member.isClient ? "this client" : "this node"),
      ...attributesOf(member).map((text) => element("span", { class: "tag quiet" }, text)),
      spare !== undefined && element("span", { class: "tag" }, spare),
    ],
  },
  { title: "Status", cell: ({ hasLeft, member }) => (hasLeft ? "left" : status(member)) },
  {
    title: "Reached by",
    cell: ({ observers, others, reachedBy }) =>
      observers > 0 && (others === reachedBy ? `all ${observers}` : `${reachedBy} of ${observers}`),
  },
  { title: "Process", cell: ({ member }) => member.process && processText(member.process) },
  { title: "Runs for", cell: ({ report }) => report?.uptimeMs !== undefined && duration(report.uptimeMs) },
  { title: "Links", isNumber: true, cell: ({ report }) => report?.explanation?.associations.open },
  {
    title: "Loop delay",
    isNumber: true,
    cell: ({ report }) => report?.eventLoopDelayMs !== undefined && latency(report.eventLoopDelayMs),
  },
  {
    title: "To backend",
    isNumber: true,
    cell: ({ report }) => {
      const { failingForMs, measuredAgoMs, roundTripMs } = report?.explanation?.backend ?? {};
      if (failingForMs !== undefined) return element("span", { class: "bad" }, "fails");
      if (roundTripMs === undefined || measuredAgoMs === undefined)
        return roundTripMs !== undefined && latency(roundTripMs);
      return element("span", { class: "quiet" }, `${latency(roundTripMs)}, ${duration(measuredAgoMs)} ago`);
    },
  },
  { title: "Memory", isNumber: true, cell: ({ report }) => report?.memory && megabytes(report.memory.rssBytes) },
  {
    title: "Actors",
    isNumber: true,
    cell: ({ report }) => report?.explanation && grouped(report.explanation.actors?.running ?? 0),
  },
  { title: "Singletons", cell: ({ singletons }) => singletons.join(", ") },
  {
    title: "Entities",
    cell: ({ report }) =>
      (report === undefined ? [] : entitiesOf(report))
        .flatMap(({ type, host }) => (host?.live ? `${grouped(host.live)} ${type}` : []))
        .join(", "),
  },
];

const OPTIONS: Omit<TableOptions<Row>, "rows"> = {
  caption: "Members of the cluster",
  columns: COLUMNS,
  keyOf: ({ member }) => member.node,
  remark: ({ member, report }) => report?.error && `No report: ${report.error.message.replace(member.address, "it")}`,
};

function attributesOf({ attributes }: MemberReport): string[] {
  const { roles = [], zone, version } = attributes ?? {};
  return [...roles, zone, version && `version ${version}`].filter((text) => text !== undefined);
}

function status({ isSilent, status, reachability }: MemberReport): Child {
  if (isSilent) return element("span", { class: "bad" }, `${status}, not responding`);
  if (reachability === "reachable") return element("span", { class: status === "up" ? "good" : "unsure" }, status);
  return element("span", { class: "bad" }, status === "up" ? "unreachable" : `${status}, unreachable`);
}
