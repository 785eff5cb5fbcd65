import type { Stored } from "./database.ts";
import { type Call, hasWritten, type JobRun, typeOf } from "./protocol.ts";

/** All are empty if the nodes have kept their promises. */
export interface Findings {
  /** Confirmed by a list or an account, but missing or in another place. */
  readonly lostWrites: readonly string[];
  readonly doubleWrites: readonly string[];
  /** Transfers whose deposit is stored without their withdrawal. The reverse is allowed if the call has failed. */
  readonly uncoveredDeposits: readonly string[];
  /** Confirmed, but neither fired nor rightly waiting. */
  readonly lostAlarms: readonly string[];
  readonly doubleRuns: readonly string[];
}

/**
 * Compares the calls with the database.
 *
 * @param dueAt the alarms of calls that were confirmed until then had the time to fire. Later ones may still be set
 */
export function audit(calls: readonly Call[], runs: readonly JobRun[], stored: Stored, dueAt: number): Findings {
  const name = ({ id, key }: Call) => `${id} to ${key}`;
  const has = (key: string, id: string) => stored.get(key)?.entries?.includes(id) ?? false;
  function isKept(call: Call): boolean {
    if (call.method === "append") return stored.get(call.key)?.entries?.[call.response?.number ?? -1] === call.id;
    if (typeOf(call.key) !== "account") return true;
    return has(call.key, call.id) && (call.method !== "transfer" || has(call.to, call.id));
  }
  const isUncovered = (call: Call) => call.method === "transfer" && has(call.to, call.id) && !has(call.key, call.id);
  const isWaiting = ({ id, key, response }: Call) =>
    (response?.at ?? 0) > dueAt && stored.get(key)?.pending?.includes(id);
  const runsByTime = Map.groupBy(runs, ({ job, time }) => `${job} at ${time}`);
  return {
    lostWrites: calls.filter((call) => hasWritten(call) && !isKept(call)).map(name),
    doubleWrites: [...stored].flatMap(([key, { entries = [] }]) => (new Set(entries).size < entries.length ? key : [])),
    uncoveredDeposits: calls.filter(isUncovered).map(name),
    lostAlarms: unfired(calls, stored)
      .filter((call) => !isWaiting(call))
      .map(name),
    doubleRuns: [...runsByTime].flatMap(([time, ofTime]) =>
      ofTime.length > 1 ? `${time} on ${ofTime.map(({ host }) => host).join(" and ")}` : [],
    ),
  };
}

/** Whether the call was confirmed, and has set an alarm. */
export const hasSetAlarm = (call: Call) => call.method === "append" && call.alarmInMs !== undefined && hasWritten(call);

/** The confirmed calls whose alarms have not fired. */
export function unfired(calls: readonly Call[], stored: Stored): Call[] {
  return calls.filter((call) => hasSetAlarm(call) && !stored.get(call.key)?.fired?.includes(call.id));
}
