import type { AlarmsExplanation, StoreExplanation } from "@rollcall/cluster/actors";
import { addressOf, count, excerpt, grouped, MAX_MESSAGE } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { firstFindings } from "./excerpts.js";
import { about, findTroubles, keyTitle } from "./keys.js";
import { checkAdvice } from "./mechanisms.js";
import type { RelatedFinding } from "./outages.js";
import { sumTasks } from "./tasks.js";
import { duration, enumerate } from "./text.js";

/** What can be added up over several nodes. */
export type StoreTotals = Omit<StoreExplanation, "tenure">;

/** The sums of all members for one store. */
export interface StoreSummary extends StoreTotals {
  /** Addresses of the nodes whose last request has failed. */
  readonly failsOn: readonly string[];
}

/** The sums of all members for the alarms of one type. */
export interface AlarmsSummary extends AlarmsExplanation {
  /** Addresses of the nodes that have overdue alarms. */
  readonly overdueOn: readonly string[];
}

/** Adds up the entries of one store: those of several nodes, or of several objects with the same name. */
export function sumStores(name: string, entries: readonly StoreExplanation[]): StoreTotals {
  const refusals = sums(entries.map(({ refusals }) => refusals));
  const problem = entries.map((entry) => entry.problem ?? entry.mismatch).find((each) => each !== undefined);
  return { ...sums(entries), name, refusals, problem };
}

/** Adds up the entries of one type. An entity and a singleton can have the same name. */
export function sumAlarms(type: string, entries: readonly AlarmsExplanation[]): AlarmsExplanation {
  const { overdueKey, overdueMs } = entries.reduce((one, other) => (other.overdueMs > one.overdueMs ? other : one));
  const byKey = new Map(entries.flatMap(({ interrupted = [] }) => interrupted).map((each) => [each.key, each]));
  const keys = { ...(overdueKey && { overdueKey }), ...(byKey.size > 0 && { interrupted: [...byKey.values()] }) };
  return { ...sums(entries), type, overdueMs, ...keys };
}

type Numbers<Entry> = { [Name in keyof Entry as Entry[Name] extends number ? Name : never]: number };

/** The sum of each field that is a number. There has to be an entry. */
function sums<Entry extends object>(entries: readonly Entry[]): Numbers<Entry> {
  const totals: Record<string, number> = {};
  for (const [name, value] of entries.flatMap((entry) => Object.entries(entry))) {
    if (typeof value === "number") totals[name] = (totals[name] ?? 0) + value;
  }
  return totals as Numbers<Entry>;
}

/** The number of refusals by reason, whose words are joined by the separator. */
export function refusalsOf({ refusals }: StoreTotals, separator: string): [reason: string, number][] {
  const words = (name: string) => name.replace(/[A-Z]/g, (letter) => separator + letter.toLowerCase());
  return Object.entries(refusals).map(([name, number]) => [words(name), number]);
}

/** `2 fenced, 1 too large`. Empty without refusals. */
export function refusalsText(store: StoreTotals): string {
  const some = refusalsOf(store, " ").filter(([, number]) => number > 0);
  return some.map(([reason, number]) => `${grouped(number)} ${reason}`).join(", ");
}

/** Stores that fail first, then by name. */
export function findStores({ reports }: ClusterReport): StoreSummary[] {
  const entries = reports.flatMap(({ node, explanation }) =>
    (explanation?.actors?.storage?.stores ?? []).map((store) => ({ ...store, node })),
  );
  const stores = Array.from(
    Map.groupBy(entries, ({ name }) => name),
    ([name, known]) => ({
      ...sumStores(name, known),
      failsOn: addresses(known.filter(({ mismatch, problem }) => problem && !mismatch)),
    }),
  );
  return stores.sort((a, b) => b.failsOn.length - a.failsOn.length || (a.name < b.name ? -1 : 1));
}

/** The latest first, then by type. */
export function findAlarms({ reports }: ClusterReport): AlarmsSummary[] {
  const entries = reports.flatMap(({ node, explanation }) =>
    (explanation?.actors?.storage?.alarms ?? []).map((alarms) => ({ ...alarms, node })),
  );
  const types = Array.from(
    Map.groupBy(entries, ({ type }) => type),
    ([type, known]) => {
      const tasks = known.flatMap(({ tasks }) => tasks ?? []);
      const overdueOn = addresses(known.filter(({ overdue }) => overdue));
      return { ...sumAlarms(type, known), overdueOn, tasks: tasks.length > 0 ? sumTasks(tasks) : undefined };
    },
  );
  return types.sort((a, b) => b.overdueMs - a.overdueMs || (a.type < b.type ? -1 : 1));
}

export function storageFindings(clusterReport: ClusterReport): Finding[] {
  const stores = findStores(clusterReport);
  return [
    ...identityFindings(clusterReport),
    ...firstFindings(stores.flatMap(failing), "More stores fail.", "The metric rollcall_store_failing names them."),
    ...tenureFindings(clusterReport),
    ...stores.flatMap(unreadable),
  ];
}

export function alarmFindings(clusterReport: ClusterReport): Finding[] {
  const alarms = findAlarms(clusterReport);
  const troubles = findTroubles(clusterReport).filter(({ kind }) => kind !== "overloaded" && kind !== "slow");
  // The alarms of keys in trouble are late, too, and those keys have their own finding.
  const troubled = (name: string) => troubles.reduce((sum, { keys, type }) => sum + (type === name ? keys : 0), 0);
  const late = alarms.filter(({ overdue, type }) => overdue > troubled(type));
  return [
    ...firstFindings(alarms.flatMap(interrupted), "More alarms are interrupted.", "The logs name them."),
    ...firstFindings(late.map(overdue), "More alarms are overdue.", "The metric rollcall_alarms_overdue names them."),
    ...firstFindings(alarms.flatMap(givenUp), "More alarms were given up.", "The logs name them."),
  ];
}

function identityFindings({ reports }: ClusterReport): Finding[] {
  const stores = reports.flatMap(({ node, explanation }) =>
    (explanation?.actors?.storage?.stores ?? []).map((store) => ({ ...store, node })),
  );
  const refused = stores.filter(({ mismatch }) => mismatch);
  const older = stores.filter(({ rollbacks }) => rollbacks);
  const findings: Finding[] = [];
  if (refused.length > 0) {
    findings.push({
      code: "STORE_MISMATCH",
      severity: "warning",
      what: `The store of ${enumerate(addresses(refused))} is not the database of the cluster, and is refused.`,
      todo: "Bring the database back, or correct its address there. If the change is deliberate, restart the nodes in any order.",
      more: excerpt(refused[0]?.mismatch ?? "", MAX_MESSAGE),
    });
  }
  if (older.length > 0) {
    findings.push({
      code: "STORE_WENT_BACK",
      severity: "warning",
      what: `The store ${excerpt(older[0]?.name ?? "")} has gone back in time, so confirmed writes may be lost.`,
      todo: "Look for a restore, or a failover to a replica that lags. This is reported until the nodes restart.",
      more: `The logs of ${enumerate(addresses(older))} say when.`,
    });
  }
  return findings;
}

/** A notice, because the count stays. */
function givenUp({ givenUp = 0, tasks, type }: AlarmsSummary): Finding[] {
  if (givenUp === 0) return [];
  const ofTasks = tasks?.givenUp ?? 0;
  const which = ofTasks === 0 ? "Alarms" : ofTasks === givenUp ? "Tasks" : "Alarms and tasks";
  const counts = [givenUp > ofTasks && count(givenUp - ofTasks, "alarm"), ofTasks > 0 && count(ofTasks, "task")];
  return [
    {
      code: "ALARMS_GIVEN_UP",
      severity: "notice",
      what: `${which} of ${excerpt(type)} have reached maxAlarmAttempts, and were deleted.`,
      todo: "The logs name their keys. Correct onAlarm or onTask, and set them again if they are still needed.",
      more: `${counts.filter(Boolean).join(" and ")} since the nodes started.`,
    },
  ];
}

function tenureFindings({ reports }: ClusterReport): Finding[] {
  const nodesWith = (holds: (store: StoreExplanation) => unknown) =>
    addresses(reports.filter(({ explanation }) => explanation?.actors?.storage?.stores.some(holds)));
  const aside = nodesWith(({ hasStarved, leftToOthers }) => leftToOthers?.length && !hasStarved);
  const starved = nodesWith(({ hasStarved }) => hasStarved);
  const slow = nodesWith(({ problem, slowMs }) => slowMs && !problem);
  const contested = nodesWith(({ hasOtherCluster }) => hasOtherCluster);
  const findings: RelatedFinding[] = [];
  if (slow.length > 0) {
    findings.push({
      follows: ["the store"],
      code: "STORE_SLOW",
      severity: "warning",
      what: `The store needs more than half a second for each request of ${enumerate(slow)}.`,
      todo: "Check the load of the database, and the network between it and these nodes.",
    });
  }
  if (starved.length > 0) {
    findings.push({
      code: "KEYS_GIVEN_AWAY",
      severity: "warning",
      what: `Other nodes have the stored actors of ${enumerate(starved)}, whose event loop was blocked nearly all the time.`,
      todo: "Look for synchronous work, a full heap, or too little processor time. The keys return by themselves when the node is well.",
    });
  }
  if (aside.length > 0) {
    findings.push({
      follows: ["the store"],
      code: "KEYS_GIVEN_AWAY",
      severity: "warning",
      what: `Other nodes have the stored actors of ${enumerate(aside)}, which cannot use the store.`,
      todo: "Check the network and the credentials there, and look for a blocked event loop. The keys return by themselves when the node is well.",
    });
  }
  if (contested.length > 0) {
    findings.push({
      code: "KEYS_CONTESTED",
      severity: "warning",
      what: `Another cluster uses the same stored keys as ${enumerate(contested)}.`,
      todo: "Heal the partition, or stop the other cluster of this name. Until then, each key works in only one of them.",
    });
  }
  return findings;
}

function failing({ failsOn, name, problem }: StoreSummary): RelatedFinding[] {
  if (failsOn.length === 0) return [];
  return [
    {
      outage: { service: "the store", name },
      code: "STORE_FAILING",
      severity: "warning",
      what: `The store ${excerpt(name)} fails for ${enumerate(failsOn)}.`,
      todo: `${checkAdvice(name, "database")} Until then, calls that load or write fail, and alarms wait.`,
      more: excerpt(problem ?? "", MAX_MESSAGE),
    },
  ];
}

function interrupted({ interrupted = [], tasks, type }: AlarmsSummary): Finding[] {
  return interrupted
    .toSorted((one, other) => other.interruptions - one.interruptions)
    .map(({ interruptions, key }) => ({
      code: "ALARM_INTERRUPTED",
      severity: "warning",
      what: `An alarm${tasks ? " or task" : ""} of ${keyTitle(type, key)} may be what ends its nodes.`,
      todo: "Correct onAlarm or onTask, or add --delete-alarm NAME to this command. Until then it fires again, ever later.",
      more: `Its process has ended during ${interruptions} or more attempts in a row, or they hung and were given up.`,
      ...about(type, key),
    }));
}

function overdue({ failed, overdue, overdueKey, overdueMs, overdueOn, tasks, type }: AlarmsSummary): RelatedFinding {
  const failures =
    failed === 0 ? "" : ` ${count(failed, "attempt has", "attempts have")} failed since the nodes started.`;
  const earliest = overdueKey === undefined ? "" : `, the longest of them ${keyTitle(type, overdueKey)}`;
  return {
    code: "ALARMS_OVERDUE",
    severity: "warning",
    follows: ["the store"],
    what: `Alarms${tasks ? " or tasks" : ""} of ${excerpt(type)} are overdue on ${enumerate(overdueOn)}.`,
    todo: "Find out whether onAlarm or onTask throws, onAlarm is slow, or the store fails. The alarms are kept, and fire later.",
    more: `${count(overdue, "actor waits", "actors wait")}, for up to ${duration(overdueMs)}${earliest}.${failures}`,
    ...(overdueKey !== undefined && about(type, overdueKey)),
  };
}

/** A notice, because the count stays after a repair. */
function unreadable({ name, refusals }: StoreSummary): Finding[] {
  if (refusals.unreadable === 0) return [];
  return [
    {
      code: "STATE_UNREADABLE",
      severity: "notice",
      what: `States in the store ${excerpt(name)} could not be read or migrated.`,
      todo: "The errors of the calls name the actors. Correct the migration or the stored state; it has not been overwritten.",
      more: `${count(refusals.unreadable, "refusal")} since the nodes started.`,
    },
  ];
}

function addresses(entries: readonly { readonly node: string }[]): string[] {
  return [...new Set(entries.map(({ node }) => addressOf(node)))].sort();
}
