import type { ActorErrorCode, ActorsExplanation } from "@rollcall/cluster/actors";
import { BUCKETS_MS, type CountedMethod, type MethodRecord } from "../calls/method-record.js";
import { byLabel, counts, type MetricDefinition, type Sample, single } from "./definition.js";

/** Beyond this number of classes, the others are summed up. */
const MAX_CLASSES = 100;
const OTHER = "other";
const MAX_NAME_LENGTH = 100;

/** Codes of errors that callers receive. */
const CALL_CODES: readonly ActorErrorCode[] = [
  ...(["TIMED_OUT", "NODE_DOWN", "UNKNOWN_ACTOR", "UNKNOWN_METHOD", "ACTOR_STOPPED", "MAILBOX_FULL"] as const),
  ...(["TOO_MANY_CALLS", "CONGESTED", "REMOTE_ERROR", "STORE_UNAVAILABLE", "NOT_CONFIRMED"] as const),
];

/** Actors, and the calls that they handle and make. */
export const ACTOR_METRICS: readonly MetricDefinition[] = [
  {
    name: "rollcall_actors",
    type: "gauge",
    help: "Actors that run on this node.",
    labels: ["actor_class"],
    read: ({ explanation }) => byClass(explanation.actors, "actors"),
  },
  {
    name: "rollcall_waiting_calls",
    type: "gauge",
    help: "Calls in the mailboxes of the actors on this node.",
    labels: ["actor_class"],
    read: ({ explanation }) => byClass(explanation.actors, "waitingCalls"),
  },
  {
    name: "rollcall_call_duration_seconds",
    type: "histogram",
    help: "How long actors on this node took for a call, without the time in the mailbox. Failed calls included.",
    labels: ["actor_class", "method"],
    read: ({ methods }) => methods.flatMap(histogram),
  },
  {
    name: "rollcall_call_errors_total",
    type: "counter",
    help: "Calls to actors on this node that failed, by error code. REMOTE_ERROR: the method threw an error that is not expected.",
    labels: ["actor_class", "method", "code"],
    read: ({ methods }) =>
      methods.flatMap((record) =>
        byLabel("code", counts(["REMOTE_ERROR"], Object.fromEntries(record.failures)), labelsOf(record)),
      ),
  },
  {
    name: "rollcall_call_expected_errors_total",
    type: "counter",
    help: "Calls to actors on this node that ended with an error of the domain, such as an HTTP status 404.",
    labels: ["actor_class", "method"],
    read: ({ methods }) => methods.map((record) => ({ value: record.expectedErrors, shared: labelsOf(record) })),
  },
  {
    name: "rollcall_call_outcomes_total",
    type: "counter",
    help: "Calls that this node made, by what their callers got: ok, expected (an error of the domain), aborted, or an error code.",
    labels: ["actor_class", "method", "outcome"],
    read: ({ madeCalls }) =>
      madeCalls.flatMap((record) => {
        const { aborted, calls, errors, expectedErrors: expected, failures } = record;
        const good = Object.entries({ ok: calls - errors - expected - aborted, expected, aborted });
        return byLabel("outcome", [...good, ...failures], labelsOf(record));
      }),
  },
  {
    name: "rollcall_outgoing_calls_total",
    type: "counter",
    help: "Calls that this node sent, to actors on any node. A call that follows a moving actor counts for each attempt.",
    read: ({ explanation }) => single(explanation.actors?.outgoing?.calls),
  },
  {
    name: "rollcall_outgoing_call_errors_total",
    type: "counter",
    help: "Calls that this node made and that failed, by error code. ABORTED: the signal of the caller ended the call.",
    labels: ["code"],
    read: ({ explanation }) => byLabel("code", counts(CALL_CODES, explanation.actors?.outgoing?.failures)),
  },
  {
    name: "rollcall_outgoing_calls_in_flight",
    type: "gauge",
    help: "Calls of this node that wait for a response.",
    read: ({ explanation }) => single(explanation.actors?.callsInFlight),
  },
  {
    name: "rollcall_singletons_without_instance",
    type: "gauge",
    help: "Singletons that this node hosts or calls, and that run nowhere as far as it knows.",
    read: ({ explanation }) =>
      single(explanation.actors?.singletons.filter(({ instanceOn }) => instanceOn === undefined).length),
  },
];

function byClass(actors: ActorsExplanation | undefined, what: "actors" | "waitingCalls"): readonly Sample[] {
  const values = new Map<string, number>();
  for (const { actorClass, [what]: value } of actors?.classes ?? []) {
    const name = actorClass.slice(0, MAX_NAME_LENGTH);
    const label = values.size < MAX_CLASSES || values.has(name) ? name : OTHER;
    values.set(label, (values.get(label) ?? 0) + value);
  }
  return byLabel("actor_class", values);
}

function labelsOf({ actorClass, method }: CountedMethod) {
  return { actor_class: actorClass, method };
}

function histogram(record: MethodRecord): readonly Sample[] {
  const shared = labelsOf(record);
  let calls = 0;
  const buckets = [...record.buckets].map((value, index) => {
    calls += value;
    const bound = BUCKETS_MS[index];
    const le = bound === undefined ? "+Inf" : String(bound / 1_000);
    return { value: calls, labels: { le }, shared, suffix: "_bucket" };
  });
  return [
    ...buckets,
    { value: record.totalMs / 1_000, shared, suffix: "_sum" },
    { value: record.calls, shared, suffix: "_count" },
  ];
}
