import type { ClusterExplanation, LeaseExplanation } from "@rollcall/cluster";
import type { AlarmsExplanation, StoreExplanation } from "@rollcall/cluster/actors";
import type { ScheduleExplanation, TopicsExplanation } from "@rollcall/cluster/internal";
import { count, excerpt, MAX_MESSAGE, seconds } from "@rollcall/core/internal";
import { extensionsOf, jobsOf, refusalsText } from "@rollcall/management/internal";
import { columns } from "../terminal/text.js";

type Fact = [label: string, value: string, list?: string[]];

const MAX_JOBS = 50;

/** Lines for stores, alarms, scheduled jobs, leases and topics, if the node uses them. */
export function workFacts(explanation: ClusterExplanation): Fact[] {
  const { actors, leases = [] } = explanation;
  const { topics } = extensionsOf(explanation);
  const jobs = jobsOf(explanation);
  const { alarms = [], stores = [] } = actors?.storage ?? {};
  const facts = stores.map(storeFact);
  if (alarms.length > 0) facts.push(["alarms", count(alarms.length, "type"), columns(alarms.map(alarmsRow))]);
  if (jobs.length > 0) {
    const shown = jobs.length > MAX_JOBS ? `, the first ${MAX_JOBS} below` : "";
    facts.push(["jobs", `${jobs.length}${shown}`, columns(jobs.slice(0, MAX_JOBS).map(jobRow))]);
  }
  facts.push(...leases.map(leaseFact));
  if (topics !== undefined) facts.push(topicsFact(topics));
  return facts;
}

function storeFact(store: StoreExplanation): Fact {
  const { bytes, commitMs, commits, failures, name, problem, waiting } = store;
  const mean =
    commits === 0
      ? ""
      : ` of ${(commitMs / commits).toFixed(1)} ms and ${Math.round(bytes / commits)} bytes on average`;
  const refused = refusalsText(store);
  const details = [
    `${count(commits, "commit")}${mean}`,
    `${count(failures, "failure")}, ${count(waiting, "response")} waiting`,
    ...(refused === "" ? [] : [`refused: ${refused}`]),
  ];
  return [
    "store",
    `${excerpt(name)}${problem === undefined ? "" : `; fails: ${excerpt(problem, MAX_MESSAGE)}`}`,
    details,
  ];
}

function alarmsRow({ failed, fired, overdue, overdueMs, type }: AlarmsExplanation): string[] {
  const late = overdue === 0 ? "none overdue" : `${overdue} overdue, by up to ${seconds(overdueMs)}`;
  return [excerpt(type), `${fired} fired, ${failed} failed`, late];
}

function jobRow({ here, lastResult, lastRun, name, nextRun }: ScheduleExplanation): string[] {
  const { error, failures = 0, outcome } = lastResult ?? {};
  const details = [
    ...(here?.storeProblem === undefined ? [] : [`waits for its store: ${excerpt(here.storeProblem, MAX_MESSAGE)}`]),
    ...(here?.runningMs === undefined
      ? []
      : [`${here.isOverdue ? "overdue: " : ""}running for ${seconds(here.runningMs)}`]),
    ...(outcome === undefined ? [] : [outcome === "lost" ? "cut short" : outcome]),
    ...(failures > 1 ? [`${count(failures, "failure")} in a row`] : []),
    ...(error === undefined ? [] : [excerpt(error, MAX_MESSAGE)]),
  ];
  return [excerpt(name), `last run ${lastRun ?? "none"}`, `next run ${nextRun ?? "none"}`, details.join("; ")];
}

function leaseFact({ check, name, problem, program, requestProblem = problem }: LeaseExplanation): Fact {
  const state = [
    excerpt(name),
    ...(program === undefined ? [] : [`${program.held} held, ${program.waiting} waiting, ${program.lost} lost`]),
    requestProblem === undefined ? `check: ${check}` : `gives no leases: ${excerpt(requestProblem, MAX_MESSAGE)}`,
  ];
  const losses = (program?.losses ?? []).map(({ agoMs, key, reason }) => [
    excerpt(key),
    `lost ${seconds(agoMs)} ago`,
    excerpt(reason, MAX_MESSAGE),
  ]);
  return ["leases", state.join("; "), columns(losses)];
}

function topicsFact({
  more = 0,
  recentDrops = [],
  subscribers,
  topics = {},
  waiting = 0,
}: Partial<TopicsExplanation>): Fact {
  const here =
    subscribers === undefined ? "" : `; ${count(subscribers, "subscriber")} here, ${count(waiting, "message")} waiting`;
  const drops = recentDrops.map(({ agoMs, messages, reason, topic }) => [
    excerpt(topic),
    `${count(messages, "message")} dropped (${reason})`,
    `last one ${seconds(agoMs)} ago`,
  ]);
  return ["topics", `${Object.keys(topics).length + more}${here}`, columns(drops)];
}
