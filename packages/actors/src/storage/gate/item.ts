import { taskOfAlarm } from "./stored-state.js";

/**
 * Names a part of an actor's storage that code reads or writes, such as one value or one list, to detect conflicts with
 * the uncommitted writes of a running method. Without a name, an item stands for the set of names of all values, alarms
 * or lists, or for the sends to all receivers. `"storage"` stands for everything.
 */
export type Item = readonly [part: "value" | "alarm" | "list" | "sends" | "storage", name?: string | undefined];

/** Describes a part of the storage for a log line or an error message, such as `the value "coins"`. */
export function describeItem([part, name]: Item): string {
  if (part === "storage" || part === "sends") return `the ${part}`;
  if (name === undefined) return `the names of the ${part}s`;
  const task = part === "alarm" ? taskOfAlarm(name) : undefined;
  return `the ${task === undefined ? part : "task"} ${JSON.stringify(task ?? name)}`;
}
