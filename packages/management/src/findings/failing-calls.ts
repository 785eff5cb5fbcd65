import { grouped } from "@rollcall/core/internal";
import type { CallFailure, MethodFigures } from "../reports.js";
import { summariseCalls } from "./calls.js";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { firstFindings } from "./excerpts.js";
import { failingNodesText } from "./failing-nodes.js";
import { about, findTroubles, type TroubledKeys, troubleFinding } from "./keys.js";
import type { RelatedFinding, Service } from "./outages.js";
import { wasInOutage } from "./recovery.js";
import { duration, enumerate } from "./text.js";

/** Calls count as failing for so long after a failure; and for longer if it was the last call. In milliseconds. */
const FAILING_MS = { busy: 10_000, quiet: 120_000 };

const STORE_CODES = ["STORE_UNAVAILABLE", "NOT_CONFIRMED"];
const LATE_CODES = ["TIMED_OUT", "MAILBOX_FULL"];

const SEND_LESS = "Make fewer calls at a time, or check the network to the node that the error names.";
const SAME_RELEASE = "Check that all nodes have compatible classes, and the same settings.actors.types.";
const CHECK_STORE = "Check the database. Calls with NOT_CONFIRMED may have taken effect.";
const ADVICE: Readonly<Record<string, string>> = {
  TIMED_OUT: "The actors are slow or busy, or their node does not respond. rollcall top shows which.",
  MAILBOX_FULL: "The actors get more calls than they can handle. Limit their callers, or spread the work.",
  NODE_DOWN: "Their node has gone. Callers can repeat those for which isSafeToRepeat holds.",
  SHUT_DOWN: "A node has stopped while it was called, or made calls. Let it leave with gracefulShutdown.",
  REMOTE_ERROR:
    "The method throws. Correct the cause. If the error is a refusal of your domain, give it the field expected: true.",
  STORE_UNAVAILABLE: CHECK_STORE,
  NOT_CONFIRMED: CHECK_STORE,
  TOO_MANY_CALLS: SEND_LESS,
  CONGESTED: SEND_LESS,
  UNKNOWN_METHOD: "Finish the deploy, or roll it back. Add a method in one release, and call it in the next.",
  UNDECODABLE: SAME_RELEASE,
};

/** Errors to which the advice for their code does not apply. */
const HAS_OWN_CAUSE = /^No instance of |cannot start: |was given up by request/;

/** These calls time out, but no actor is slow, and no outage has to be the cause. */
const EMPTY_POOL = /^No actor of the pool .*: no actor is registered under this key/s;
const FILL_POOL = "The pool is empty. Start a node that registers an actor under its key (receptionist.register).";

type Failure = CallFailure & { readonly method: MethodFigures };

/** Keys in trouble, and the calls that fail for other reasons. */
export function callFindings(clusterReport: ClusterReport): RelatedFinding[] {
  const { methods } = summariseCalls(clusterReport);
  const all = methods.flatMap((method) => (method.failures ?? []).map((failure) => ({ ...failure, method })));
  const { reports } = clusterReport;
  const isBackendFailing = reports.some(({ explanation }) => explanation?.backend?.failingForMs !== undefined);
  const isOver = ({ agoMs, code, message }: Failure) =>
    !isBackendFailing &&
    causesOf(code, message).includes("the store") &&
    reports.some((report) => wasInOutage(report, agoMs));
  const isRecent = (failure: Failure) => failure.agoMs < FAILING_MS[wasLastCall(failure) ? "quiet" : "busy"];
  const failing = all.filter((failure) => isRecent(failure) && !isOver(failure));
  const troubles = findTroubles(clusterReport);
  const ofKeys = troubles.map((trouble) => {
    const own = failing.filter((failure) => explains(trouble, failure));
    return troubleFinding(trouble, own.length === 0 ? "" : shareOf(own));
  });
  const others = failing.filter((failure) => !troubles.some((trouble) => explains(trouble, failure)));
  const byCause = Map.groupBy(others, ({ code, message }) => `${code} ${EMPTY_POOL.test(message)}`);
  return [
    ...firstFindings(ofKeys, "More keys have trouble.", "rollcall keys lists those whose calls fail."),
    ...Array.from(byCause.values(), (same) => failingCalls(same, others, clusterReport)),
    ...(failing.length === 0 ? pastFailures(all) : []),
  ];
}

/** A later call may have succeeded, or may have failed for another reason. */
function wasLastCall({ agoMs, hasRecovered, method }: Failure): boolean {
  return !hasRecovered && !method.failures?.some((other) => other.agoMs < agoMs - FAILING_MS.busy);
}

function explains({ keys, kind, named, type }: TroubledKeys, failure: Failure): boolean {
  if (failure.type !== type || (keys <= named.length && !named.some(({ key }) => key === failure.key))) return false;
  if (kind === "overloaded" || kind === "slow") return LATE_CODES.includes(failure.code);
  if (kind === "laterState") return failure.code === "UNDECODABLE";
  // The caller's message lacks the causes, which follow a semicolon.
  const beginning = (message: string) => message.slice(0, 40).replace(/;.*/s, "");
  return kind === "start" && named.some(({ message }) => failure.message.includes(beginning(message)) || keys > 1);
}

/** @param all the failures of all findings of this kind, including `same` */
function failingCalls(
  same: readonly Failure[],
  all: readonly Failure[],
  { cluster, reports }: ClusterReport,
): RelatedFinding {
  const [{ code, key, message, method, type }] = same as [Failure];
  const where = code === "REMOTE_ERROR" ? failingNodesText(method, reports, cluster.members) : undefined;
  const names = [...new Set(same.map(({ method }) => nameOf(method)))];
  // Without an owner, the key cannot be inspected.
  const hasOwner = !/no node hosts /.test(message);
  const follows = causesOf(code, message);
  // One outage causes several codes. Their findings have the same effect, so that the outage counts each call once.
  const related = all.filter((each) => causesOf(each.code, each.message).some((cause) => follows.includes(cause)));
  return {
    code: "CALLS_FAILING",
    severity: "warning",
    what: same.some(({ agoMs }) => agoMs < FAILING_MS.busy)
      ? `Calls to ${enumerate(names)} fail with ${code}.`
      : `The last calls to ${enumerate(names)} failed with ${code}.`,
    todo: adviceFor(code, message),
    more: [where, shareOf(same), `The latest error: ${message}`].filter(Boolean).join(" "),
    ...(type !== undefined && key !== undefined && hasOwner && about(type, key)),
    follows,
    effect: shareOf(related),
  };
}

function adviceFor(code: string, message: string): string {
  if (EMPTY_POOL.test(message)) return FILL_POOL;
  return (HAS_OWN_CAUSE.test(message) ? undefined : ADVICE[code]) ?? "The error below has the cause.";
}

function causesOf(code: string, message: string): Service[] {
  if (EMPTY_POOL.test(message)) return [];
  // A call can run out of time before the request to the store does.
  if (code === "TIMED_OUT") return ["members", "the store"];
  // A method can pass the error on.
  const has = (each: string) => code === each || message.includes(`(${each})`);
  return STORE_CODES.some(has) ? ["the store"] : ["NODE_DOWN", "SHUT_DOWN"].some(has) ? ["members"] : [];
}

function pastFailures(all: readonly Failure[]): Finding[] {
  const [latest] = all.toSorted((one, other) => one.agoMs - other.agoMs);
  if (latest === undefined) return [];
  const what = `Calls to ${enumerate([...new Set(all.map(({ method }) => nameOf(method)))])} have failed, and no longer do.`;
  const more = `${shareOf(all)} The last one ${duration(latest.agoMs)} ago: ${latest.message}`;
  return [{ code: "CALLS_RECOVERED", severity: "notice", what, todo: "Nothing, if you know the cause.", more }];
}

function shareOf(failures: readonly Failure[]): string {
  const methods = [...new Set(failures.map(({ method }) => method))];
  const [calls, errors] = (["calls", "errors"] as const).map((name) =>
    methods.reduce((sum, each) => sum + each[name], 0),
  );
  const names = enumerate(methods.map(nameOf));
  const codes = (some: readonly CallFailure[]) => new Set(some.map(({ code }) => code)).size;
  const scope = codes(methods.flatMap((method) => method.failures ?? [])) > codes(failures) ? ", with any code" : "";
  return `Failed calls to ${names} in the last minutes${scope}: ${grouped(errors ?? 0)} of ${grouped(calls ?? 0)}.`;
}

function nameOf({ actorClass, method }: MethodFigures): string {
  return `${actorClass}.${method}`;
}
