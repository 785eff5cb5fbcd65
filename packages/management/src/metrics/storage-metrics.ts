import type { AlarmsExplanation, StuckSend, TasksExplanation } from "@rollcall/cluster/actors";
import { excerpt } from "@rollcall/core/internal";
import { refusalsOf, type StoreTotals, sumAlarms, sumStores } from "../findings/storage.js";
import { sumTasks } from "../findings/tasks.js";
import { byLabel, type MetricDefinition, type Reading, type Sample, single } from "./definition.js";

/** Beyond this number of stores or types, the others are summed up. */
const MAX_NAMES = 100;

/** The stores, alarms, tasks and sends of singletons and entities. */
export const STORAGE_METRICS: readonly MetricDefinition[] = [
  {
    name: "rollcall_store_loads_total",
    type: "counter",
    help: "Records that this node loaded.",
    labels: ["store"],
    read: byStore(({ loads }) => single(loads)),
  },
  {
    name: "rollcall_store_commit_duration_seconds",
    type: "summary",
    help: "Number and total time of the successful commits of this node. Has no quantiles.",
    labels: ["store"],
    read: byStore(({ commitMs, commits }) => [
      { value: commitMs / 1_000, suffix: "_sum" },
      { value: commits, suffix: "_count" },
    ]),
  },
  {
    name: "rollcall_store_writes_total",
    type: "counter",
    help: "Records in these commits.",
    labels: ["store"],
    read: byStore(({ writes }) => single(writes)),
  },
  {
    name: "rollcall_store_written_bytes_total",
    type: "counter",
    help: "Size of these commits.",
    labels: ["store"],
    read: byStore(({ bytes }) => single(bytes)),
  },
  {
    name: "rollcall_store_failures_total",
    type: "counter",
    help: "Requests to the store that failed or timed out.",
    labels: ["store"],
    read: byStore(({ failures }) => single(failures)),
  },
  {
    name: "rollcall_store_failing",
    type: "gauge",
    help: "1 if the last request of this node to the store has failed, or the node refuses the store, else 0.",
    labels: ["store"],
    read: byStore(({ problem }) => single(problem !== undefined)),
  },
  {
    name: "rollcall_store_rollbacks_total",
    type: "counter",
    help: "Times that this node has found the store older than what it had confirmed.",
    labels: ["store"],
    read: byStore(({ rollbacks = 0 }) => single(rollbacks)),
  },
  {
    name: "rollcall_store_refusals_total",
    type: "counter",
    help: "Writes and calls that were refused, by reason: fenced, too_large, congested or unreadable.",
    labels: ["store", "reason"],
    read: byStore((store) => byLabel("reason", refusalsOf(store, "_"))),
  },
  {
    name: "rollcall_store_waiting_responses",
    type: "gauge",
    help: "Responses and messages on this node that wait for a commit.",
    labels: ["store"],
    read: byStore(({ waiting }) => single(waiting)),
  },
  {
    name: "rollcall_alarm_runs_total",
    type: "counter",
    help: "Attempts to run onAlarm on this node, by outcome: succeeded or failed.",
    labels: ["actor_type", "outcome"],
    read: byType(({ failed, fired }) => byLabel("outcome", Object.entries({ succeeded: fired, failed }))),
  },
  {
    name: "rollcall_alarms_overdue",
    type: "gauge",
    help: "Actors with an alarm whose time was more than 5 s ago, as far as this node knows them.",
    labels: ["actor_type"],
    read: byType(({ overdue }) => single(overdue)),
  },
  {
    name: "rollcall_alarm_delay_seconds",
    type: "gauge",
    help: "How late the earliest of these alarms is.",
    labels: ["actor_type"],
    read: byType(({ overdueMs }) => single(overdueMs / 1_000)),
  },
  {
    name: "rollcall_tasks_running",
    type: "gauge",
    help: "Tasks that run on this node.",
    labels: ["actor_type"],
    read: tasksByType(({ running }) => single(running)),
  },
  {
    name: "rollcall_task_oldest_seconds",
    type: "gauge",
    help: "For how long the oldest of these tasks has been running.",
    labels: ["actor_type"],
    read: tasksByType(({ oldestMs }) => single(oldestMs / 1_000)),
  },
  {
    name: "rollcall_task_runs_total",
    type: "counter",
    help: "Runs of onTask that have ended on this node, by outcome: succeeded, failed or aborted.",
    labels: ["actor_type", "outcome"],
    read: tasksByType(({ aborted, failed, finished }) =>
      byLabel("outcome", Object.entries({ succeeded: finished, failed, aborted })),
    ),
  },
  {
    name: "rollcall_tasks_given_up_total",
    type: "counter",
    help: "Tasks that this node has deleted after maxAlarmAttempts.",
    labels: ["actor_type"],
    read: tasksByType(({ givenUp }) => single(givenUp)),
  },
  {
    name: "rollcall_sends_stuck",
    type: "gauge",
    help: "Actors on this node with a send that fails, or is rejected and not handled, after 5 s. Up to 1,000; absent if there are none.",
    labels: ["actor_type"],
    read: ({ explanation }) => stuckSenders(explanation.actors?.storage?.stuckSends ?? []),
  },
];

function byStore(read: (store: StoreTotals) => readonly Sample[]): MetricDefinition["read"] {
  return ({ explanation }: Reading) =>
    grouped(explanation.actors?.storage?.stores ?? [], ({ name }) => name).flatMap(([store, entries]) =>
      read(sumStores(store, entries)).map((sample) => ({ ...sample, shared: { store } })),
    );
}

function byType(read: (alarms: AlarmsExplanation) => readonly Sample[]): MetricDefinition["read"] {
  return ({ explanation }: Reading) =>
    grouped(explanation.actors?.storage?.alarms ?? [], ({ type }) => type).flatMap(([type, entries]) =>
      read(sumAlarms(type, entries)).map((sample) => ({ ...sample, shared: { actor_type: type } })),
    );
}

function tasksByType(read: (tasks: TasksExplanation) => readonly Sample[]): MetricDefinition["read"] {
  return ({ explanation }: Reading) =>
    grouped(explanation.actors?.storage?.alarms ?? [], ({ type }) => type).flatMap(([type, entries]) => {
      const tasks = entries.flatMap((entry) => entry.tasks ?? []);
      return tasks.length === 0
        ? []
        : read(sumTasks(tasks)).map((sample) => ({ ...sample, shared: { actor_type: type } }));
    });
}

function stuckSenders(sends: readonly StuckSend[]): Sample[] {
  // Each send has the count of its whole type. An entity and a singleton can have the same name.
  const types = new Map(sends.map((send) => [`${send.key === undefined} ${send.type}`, send]));
  return grouped([...types.values()], ({ type }) => type).map(([type, entries]) => ({
    value: entries.reduce((sum, { senders }) => sum + senders, 0),
    shared: { actor_type: type },
  }));
}

/** By the value of the label, because Prometheus refuses a series that occurs twice. */
function grouped<Entry>(entries: readonly Entry[], nameOf: (entry: Entry) => string): [string, Entry[]][] {
  return [...Map.groupBy(entries, (entry, index) => (index < MAX_NAMES ? excerpt(nameOf(entry)) : "other"))];
}
