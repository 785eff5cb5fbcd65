/** The words in which the page and the commands show keys and entities. */
import type { PendingSends } from "@rollcall/cluster/actors";
import { addressOf, count, excerpt, grouped } from "@rollcall/core/internal";
import type { EntityReport, KeyFigure, RepairReport, SendRepairReport, TypeKeys } from "../reports.js";
import { keyTitle, quoted } from "./keys.js";
import { duration, latency, size } from "./text.js";

interface KeyList {
  readonly list: Exclude<keyof TypeKeys, "type">;
  readonly title: string;
  readonly figure: (figure: KeyFigure) => string;
}

export const KEY_LISTS: readonly KeyList[] = [
  { list: "failing", title: "Failed calls", figure: ({ value }) => grouped(value) },
  { list: "busiest", title: "Most calls", figure: ({ value }) => grouped(value) },
  { list: "slowest", title: "Longest call", figure: ({ method, value }) => `${method} ${latency(value)}` },
  { list: "largest", title: "Largest state", figure: ({ value }) => size(value) },
];

/** What a repair is about. `task` is the name of the task for which `alarm` stands. */
type Named = Pick<RepairReport, "alarm" | "key" | "type"> & {
  readonly send?: string;
  readonly task?: string | undefined;
};

function alarmOrTask({ alarm, task }: Named): string {
  return task === undefined ? `alarm "${alarm}"` : `task "${task}"`;
}

/** By the end of their routes. Those that cannot be undone have a warning. */
export const REPAIRS: readonly { readonly path: string; readonly warning?: (named: Named) => string }[] = [
  { path: "restart" },
  { path: "fire-alarm" },
  {
    path: "delete-alarm",
    warning: (named) =>
      `The ${alarmOrTask(named)} of ${keyTitle(named.type, named.key)} will be deleted. This cannot be undone.`,
  },
  { path: "deliver-send" },
  {
    path: "drop-send",
    warning: ({ key, send, type }) =>
      `The send "${send}" of ${keyTitle(type, key)} will be dropped, and onSendFailed will not run. Unless the send was rejected, an earlier attempt may have taken effect, or still can. This cannot be undone.`,
  },
  {
    path: "erase",
    warning: ({ key, type }) =>
      `The state, lists, receipts, alarms and tasks of ${keyTitle(type, key)} will be deleted, and its undelivered sends will be lost. This cannot be undone.`,
  },
];

function sendRepairText({ applied, key, repair, send, type }: SendRepairReport): string {
  const title = keyTitle(type, key);
  if (!applied) return `${title} has no send "${send}". It may have been delivered, handled or repaired already.`;
  return `The send "${send}" of ${title} ${repair === "dropSend" ? "is dropped" : "is queued for delivery"}.`;
}

export function repairText(report: (RepairReport | SendRepairReport) & Pick<Named, "task">): string {
  if ("send" in report) return sendRepairText(report);
  const { applied, key, repair, task, type } = report;
  const title = keyTitle(type, key);
  if (repair === "restart")
    return `${title} ${applied ? "has stopped" : "did not run"}. Its next call or alarm loads it; a worker starts now.`;
  if (repair === "erase") return applied ? `${title} is erased.` : `${title} does not exist.`;
  if (!applied) return `${title} has no ${alarmOrTask(report)}.`;
  const begins = task === undefined ? "fires now" : "runs again";
  return `The ${alarmOrTask(report)} of ${title} ${repair === "fireAlarm" ? begins : "is deleted"}.`;
}

const STATUS: Readonly<Record<EntityReport["status"], string>> = {
  starting: "starting",
  running: "running",
  stopping: "stopping",
  passivated: "not running",
  absent: "not running, and nothing is kept for this key",
  unknown: "not running",
};

type Fact = [name: string, text: string, sends?: PendingSends];

/** Number of lists, and of receivers, that get a line each. */
const MAX_LINES = 10;

/** All but the alarms and the values. A name can occur several times. */
export function entityFacts(report: EntityReport, now = Date.now()): Fact[] {
  const { lists = [], receipts, sends = [] } = report;
  const { bytes, call, lastError, openStreams, owner, problem, status, waitingCalls } = report;
  const facts = {
    Status: STATUS[status],
    Owner: addressOf(owner),
    Problem: problem,
    Handling:
      call && `${call.method}, for ${call.runningMs < 60_000 ? latency(call.runningMs) : duration(call.runningMs)}`,
    Mailbox: waitingCalls === 0 ? "empty" : count(waitingCalls, "call waits", "calls wait"),
    Streams: openStreams === 0 ? undefined : `${grouped(openStreams)} open`,
    "Last error": lastError && `${duration(lastError.agoMs)} ago, in ${lastError.during}: ${lastError.message}`,
    Size: bytes === undefined || status === "absent" ? undefined : size(bytes),
    Receipts: receipts === undefined ? undefined : count(receipts, "idempotency key"),
  };
  return [
    ...Object.entries(facts).flatMap(([name, text]): Fact[] => (text === undefined ? [] : [[name, text]])),
    ...firstLines(
      "List",
      lists.map((list) => ["List", listText(list)]),
    ),
    ...firstLines(
      "Sends",
      sends.map((pending) => ["Sends", sendsText(pending, now), pending]),
    ),
  ];
}

function firstLines(name: string, facts: Fact[]): Fact[] {
  if (facts.length <= MAX_LINES) return facts;
  return [...facts.slice(0, MAX_LINES), [name, `and at least ${grouped(facts.length - MAX_LINES)} more`]];
}

function listText({ length, name, pages }: NonNullable<EntityReport["lists"]>[number]): string {
  return `${quoted(name)}: ${count(length, "entry", "entries")}${pages === 0 ? "" : `, ${count(pages, "page")}`}`;
}

function sendsText(sends: PendingSends, now: number): string {
  const { id, isRejected, method, problem, since, to } = sends;
  const where = isRejected ? `rejected by ${excerpt(to)}, waiting for onSendFailed` : `to ${excerpt(to)}`;
  const oldest = excerpt(method) + (id === undefined ? "" : ` (id ${id})`);
  const error = problem === undefined ? "" : `. Error: ${problem}`;
  return `${grouped(sends.count)} ${where}; the oldest is ${oldest}, ${duration(now - since)} ago${error}`;
}

export function alarmText({ at, attempts, nextAt, task }: EntityReport["alarms"][number], now = Date.now()): string {
  const relative = (time: number) => (time > now ? `in ${duration(time - now)}` : `${duration(now - time)} ago`);
  if (task?.runningMs !== undefined)
    return `running for ${duration(task.runningMs)}${attempts > 1 ? `, in attempt ${attempts}` : ""}`;
  const time = `${task ? "started at" : "at"} ${new Date(at).toJSON()?.replace(/\.\d+Z$/, "Z")}, ${relative(at)}`;
  return attempts === 0
    ? time
    : `${time}; ${count(attempts, "attempt")}, the next ${nextAt > now ? relative(nextAt) : "now"}`;
}
