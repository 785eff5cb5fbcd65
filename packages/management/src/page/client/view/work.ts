import { addressOf, count, excerpt, grouped, MAX_MESSAGE } from "@rollcall/core/internal";
import { type ClusterReport, isComplete } from "../../../findings/cluster-report.js";
import { findJobs, IF_OWNED, type JobSummary } from "../../../findings/jobs.js";
import { findLeases, isRecent, type LeaseSummary } from "../../../findings/leases.js";
import { findPools, type PoolSummary } from "../../../findings/pools.js";
import {
  type AlarmsSummary,
  findAlarms,
  findStores,
  refusalsText,
  type StoreSummary,
} from "../../../findings/storage.js";
import { findTasks, type TasksSummary } from "../../../findings/tasks.js";
import { clockTime, duration, enumerate, latency, size } from "../../../findings/text.js";
import { findTopics, type TopicSummary } from "../../../findings/topics.js";
import { type Child, element } from "./dom.js";
import { incompleteNote } from "./incomplete.js";
import { entityButton } from "./keys.js";
import { type Column, type TableOptions, table } from "./table.js";

/** Rows beyond these are hidden until the reader asks for them. */
const SHOWN = 8;
const MAX_ROWS = 100;
/** A node's report has at most this many jobs or keys. */
const REPORTED = 20;
/** Number of left-out actors that are named for each pool. */
const NAMED = 3;

/** A section each for stores, tasks, alarms, jobs, pools, leases and topics, if the members use them. */
export function workView(clusterReport: ClusterReport): Child[] {
  const leases = leaseColumns(isComplete(clusterReport) ? "no member" : "no member that has reported");
  return [
    section(clusterReport, {
      caption: "Stores",
      columns: STORES,
      rows: findStores(clusterReport),
      keyOf: ({ name }) => name,
    }),
    section(clusterReport, {
      caption: "Tasks",
      columns: TASKS,
      rows: findTasks(clusterReport),
      keyOf: ({ type }) => type,
    }),
    section(clusterReport, {
      caption: "Alarms",
      columns: ALARMS,
      rows: findAlarms(clusterReport),
      keyOf: ({ type }) => type,
    }),
    section(clusterReport, {
      caption: "Jobs",
      columns: JOBS,
      rows: findJobs(clusterReport),
      keyOf: ({ name }) => name,
    }),
    section(clusterReport, {
      caption: "Pools",
      columns: POOLS,
      rows: findPools(clusterReport),
      keyOf: ({ key }) => key,
    }),
    section(clusterReport, {
      caption: "Leases",
      columns: leases,
      rows: findLeases(clusterReport),
      keyOf: ({ key }) => key,
    }),
    section(clusterReport, {
      caption: "Topics",
      columns: TOPICS,
      rows: findTopics(clusterReport),
      keyOf: ({ name }) => name,
    }),
  ];
}

function section<Row>(clusterReport: ClusterReport, options: TableOptions<Row>): Child {
  const { caption, rows } = options;
  if (rows.length === 0) return undefined;
  const rest = rows.slice(SHOWN, MAX_ROWS);
  return element(
    "section",
    { "data-key": caption },
    element("h2", {}, caption),
    incompleteNote(clusterReport),
    table({ ...options, rows: rows.slice(0, SHOWN) }),
    rest.length > 0 &&
      element(
        "details",
        {},
        element("summary", {}, `${grouped(rest.length)} more`),
        table({ ...options, caption: `More ${caption.toLowerCase()}`, rows: rest }),
        rows.length >= REPORTED &&
          element("p", { class: "quiet" }, "Long lists are cut. Entries with trouble come first."),
      ),
  );
}

const STORES: readonly Column<StoreSummary>[] = [
  { title: "Store", cell: ({ name }) => given(name) },
  {
    title: "State",
    cell: ({ failsOn, problem }) =>
      problem === undefined
        ? "works"
        : [bad("fails"), ...(failsOn.length > 0 ? [" for ", addresses(failsOn)] : []), detail(problem)],
  },
  { title: "Refused", cell: refusalsText },
  { title: "Commits", isNumber: true, cell: ({ commits }) => grouped(commits) },
  { title: "Mean time", isNumber: true, cell: ({ commitMs, commits }) => commits > 0 && latency(commitMs / commits) },
  { title: "Mean size", isNumber: true, cell: ({ bytes, commits }) => commits > 0 && size(bytes / commits) },
  { title: "Failures", isNumber: true, cell: ({ failures }) => grouped(failures) },
  { title: "Waiting", isNumber: true, cell: ({ waiting }) => grouped(waiting) },
];

const TASKS: readonly Column<TasksSummary>[] = [
  { title: "Type", cell: ({ type }) => given(type) },
  {
    title: "Oldest",
    cell: ({ oldestKey, oldestMs, running, type }) =>
      running > 0 && [`${duration(oldestMs)} `, oldestKey !== undefined && entityButton(type, oldestKey)],
  },
  { title: "Running", isNumber: true, cell: ({ running }) => grouped(running) },
  { title: "Finished", isNumber: true, cell: ({ finished }) => grouped(finished) },
  { title: "Failed", isNumber: true, cell: ({ failed }) => grouped(failed) },
  { title: "Aborted", isNumber: true, cell: ({ aborted }) => grouped(aborted) },
  { title: "Given up", isNumber: true, cell: ({ givenUp }) => grouped(givenUp) },
];

const ALARMS: readonly Column<AlarmsSummary>[] = [
  { title: "Type", cell: ({ type }) => given(type) },
  {
    title: "Overdue",
    cell: ({ overdue, overdueMs, overdueOn }) =>
      overdue === 0
        ? "none"
        : [bad(`${grouped(overdue)}, by up to ${duration(overdueMs)}`), " on ", addresses(overdueOn)],
  },
  { title: "Fired", isNumber: true, cell: ({ fired }) => grouped(fired) },
  { title: "Failed", isNumber: true, cell: ({ failed }) => grouped(failed) },
];

const JOBS: readonly Column<JobSummary>[] = [
  { title: "Job", cell: ({ name }) => given(name) },
  {
    title: "Times",
    cell: ({ expression, timezone }) => [
      element("span", { class: "times" }, excerpt(expression, 30)),
      " ",
      element("span", { class: "quiet" }, excerpt(timezone)),
    ],
  },
  { title: "Runs on", cell: ({ runsOn }) => (runsOn === undefined ? "no known node" : addresses([runsOn])) },
  { title: "Last run", cell: ({ lastRun }) => time(lastRun) ?? "none yet" },
  { title: "Result", cell: result },
  {
    title: "Next run",
    cell: ({ nextRun, runsOn }) => nextRun !== undefined && [time(nextRun), runsOn === undefined && IF_OWNED],
  },
];

function result({ here, lastResult }: JobSummary): Child[] {
  const running = here?.runningMs === undefined ? undefined : `running for ${duration(here.runningMs)}`;
  if (here?.storeProblem !== undefined) return [bad("waits for its store"), detail(here.storeProblem)];
  if (here?.isOverdue) return [bad("overdue"), `, ${running}`];
  if (here?.missedSince !== undefined) return [bad("has missed a run"), running !== undefined && `, ${running}`];
  if (lastResult === undefined) return [running];
  const { error, failures, outcome } = lastResult;
  if (failures === 0) return [running ?? outcome];
  return [
    bad(outcome === "lost" ? "cut short" : outcome),
    failures > 1 && `, ${count(failures, "failure")} in a row`,
    running !== undefined && `; ${running}`,
    error !== undefined && detail(error),
  ];
}

const POOLS: readonly Column<PoolSummary>[] = [
  { title: "Pool", cell: ({ key }) => given(key) },
  { title: "Actors", cell: ({ actors }) => (actors === 0 ? bad("none") : figure(actors)) },
  {
    title: "Left out",
    cell: ({ leftOut }) =>
      leftOut.length > 0 && [
        bad(grouped(leftOut.length)),
        ...leftOut
          .slice(0, NAMED)
          .map(({ actor, why }) => detail(`${actor.split("/").at(-1)} on ${addressOf(actor)}: ${why}`)),
      ],
  },
  { title: "Calling nodes", isNumber: true, cell: ({ callers }) => grouped(callers) },
  { title: "Calls in flight", isNumber: true, cell: ({ callsInFlight }) => grouped(callsInFlight) },
  { title: "Waiting for an actor", isNumber: true, cell: ({ waitingCalls }) => grouped(waitingCalls) },
];

/** @param noHolder stands for the holder of a lease that no report claims */
const leaseColumns = (noHolder: string): readonly Column<LeaseSummary>[] => [
  { title: "Lease", cell: ({ key }) => given(key) },
  { title: "Held by", cell: ({ heldBy }) => addresses(heldBy) ?? noHolder },
  { title: "Waiting", cell: ({ waiting }) => addresses(waiting) },
  {
    title: "Last loss",
    cell: ({ loss }) =>
      loss && [
        element("span", { class: isRecent(loss) && "bad" }, `${duration(loss.agoMs)} ago`),
        " by ",
        addresses([loss.node]),
        detail(loss.reason),
      ],
  },
];

const TOPICS: readonly Column<TopicSummary>[] = [
  { title: "Topic", cell: ({ name }) => given(name) },
  { title: "Subscribers", isNumber: true, cell: ({ subscribers }) => figure(subscribers) },
  { title: "From other nodes", isNumber: true, cell: ({ received }) => figure(received) },
  { title: "Waiting", isNumber: true, cell: ({ waiting }) => figure(waiting) },
  {
    title: "Dropped",
    isNumber: true,
    cell: ({ dropped, isDropping }) => element("span", { class: isDropping && "bad" }, grouped(dropped)),
  },
];

/** A name that the application has chosen. */
function given(name: string): HTMLElement {
  return element("bdi", { class: "given" }, excerpt(name));
}

function detail(message: string): HTMLElement {
  return element("p", { class: "given quiet" }, excerpt(message, MAX_MESSAGE));
}

function figure(number: number | undefined): Child {
  return number === undefined ? undefined : grouped(number);
}

function bad(text: string): HTMLElement {
  return element("span", { class: "bad" }, text);
}

function addresses(nodes: readonly string[]): Child {
  return nodes.length === 0 ? undefined : element("span", { class: "address" }, enumerate(nodes));
}

function time(iso: string | undefined): Child {
  return iso && element("time", { datetime: iso, title: iso }, clockTime(Date.parse(iso)));
}
