import type { ClusterExplanation, LeaseExplanation } from "@rollcall/cluster";
import type { AlarmsExplanation, StoreExplanation } from "@rollcall/cluster/actors";
import { columns, count, seconds } from "../terminal/text.js";

type Fact = [label: string, value: string, list?: string[]];

/** What a node reports on a job and on topics, as far as it is shown. Nodes of older releases report less. */
interface Job {
  readonly name: string;
  readonly lastRun?: string;
  readonly nextRun?: string;
  readonly lastResult?: { readonly outcome: string; readonly failures: number; readonly error?: string };
  readonly here?: { readonly runningMs?: number; readonly isOverdue?: boolean; readonly storeProblem?: string };
}

interface Topics {
  readonly topics?: object;
  readonly more?: number;
  readonly subscribers?: number;
  readonly waiting?: number;
  readonly recentDrops?: readonly { topic: string; reason: string; messages: number; agoMs: number }[];
}

const MAX_JOBS = 50;
const MAX_NAME = 100;
const MAX_MESSAGE = 300;

/** Lines for stores, alarms, scheduled jobs, leases and topics, if the node uses them. */
export function workFacts({ actors, leases = [] }: ClusterExplanation): Fact[] {
  const { schedule: jobs = [], topics } = (actors?.extensions ?? {}) as { schedule?: readonly Job[]; topics?: Topics };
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

function storeFact({ bytes, commitMs, commits, failures, name, problem, refusals, waiting }: StoreExplanation): Fact {
  const mean =
    commits === 0
      ? ""
      : ` of ${(commitMs / commits).toFixed(1)} ms and ${Math.round(bytes / commits)} bytes on average`;
  const { congested, fenced, tooLarge, unreadable } = refusals;
  const refused = Object.entries({ fenced, "too large": tooLarge, congested, unreadable })
    .flatMap(([reason, number]) => (number > 0 ? `${number} ${reason}` : []))
    .join(", ");
  const details = [
    `${count(commits, "commit")}${mean}`,
    `${count(failures, "failure")}, ${count(waiting, "response")} waiting`,
    ...(refused === "" ? [] : [`refused: ${refused}`]),
  ];
  return ["store", `${plain(name)}${problem === undefined ? "" : `; fails: ${plain(problem, MAX_MESSAGE)}`}`, details];
}

function alarmsRow({ failed, fired, overdue, overdueMs, type }: AlarmsExplanation): string[] {
  const late = overdue === 0 ? "none overdue" : `${overdue} overdue, by up to ${seconds(overdueMs)}`;
  return [plain(type), `${fired} fired, ${failed} failed`, late];
}

function jobRow({ here, lastResult, lastRun, name, nextRun }: Job): string[] {
  const { error, failures = 0, outcome } = lastResult ?? {};
  const details = [
    ...(here?.storeProblem === undefined ? [] : [`waits for its store: ${plain(here.storeProblem, MAX_MESSAGE)}`]),
    ...(here?.runningMs === undefined
      ? []
      : [`${here.isOverdue ? "overdue: " : ""}running for ${seconds(here.runningMs)}`]),
    ...(outcome === undefined ? [] : [outcome === "lost" ? "cut short" : outcome]),
    ...(failures > 1 ? [`${count(failures, "failure")} in a row`] : []),
    ...(error === undefined ? [] : [plain(error, MAX_MESSAGE)]),
  ];
  return [plain(name), `last run ${lastRun ?? "none"}`, `next run ${nextRun ?? "none"}`, details.join("; ")];
}

function leaseFact({ check, name, problem, program, requestProblem = problem }: LeaseExplanation): Fact {
  const state = [
    plain(name),
    ...(program === undefined ? [] : [`${program.held} held, ${program.waiting} waiting, ${program.lost} lost`]),
    requestProblem === undefined ? `check: ${check}` : `gives no leases: ${plain(requestProblem, MAX_MESSAGE)}`,
  ];
  const losses = (program?.losses ?? []).map(({ agoMs, key, reason }) => [
    plain(key),
    `lost ${seconds(agoMs)} ago`,
    plain(reason, MAX_MESSAGE),
  ]);
  return ["leases", state.join("; "), columns(losses)];
}

function topicsFact({ more = 0, recentDrops = [], subscribers, topics = {}, waiting = 0 }: Topics): Fact {
  const here =
    subscribers === undefined ? "" : `; ${count(subscribers, "subscriber")} here, ${count(waiting, "message")} waiting`;
  const drops = recentDrops.map(({ agoMs, messages, reason, topic }) => [
    plain(topic),
    `${count(messages, "message")} dropped (${reason})`,
    `last one ${seconds(agoMs)} ago`,
  ]);
  return ["topics", `${Object.keys(topics).length + more}${here}`, columns(drops)];
}

/** A string of the application as one short line, without the escapes of terminals. */
function plain(text: string, atMost = MAX_NAME): string {
  const characters = [...text.replace(/[\p{Cc}\u202a-\u202e\u2066-\u2069]+/gu, " ")];
  return characters.slice(0, atMost).join("") + (characters.length > atMost ? "…" : "");
}
