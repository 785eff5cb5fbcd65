import { taskOfAlarm } from "./stored-state.js";

/** A part of the storage. Without a name, it stands for the names of all its members. */
export type Item = readonly [part: "value" | "alarm" | "list" | "sends" | "storage", name?: string | undefined];

/** Such as `the value "coins"`. */
export function describeItem([part, name]: Item): string {
  if (part === "storage" || part === "sends") return `the ${part}`;
  if (name === undefined) return `the names of the ${part}s`;
  const task = part === "alarm" ? taskOfAlarm(name) : undefined;
  return `the ${task === undefined ? part : "task"} ${JSON.stringify(task ?? name)}`;
}
