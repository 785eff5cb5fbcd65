/** What Linux reports about other processes. A process that has ended counts as 0. */
import { readFileSync } from "node:fs";
import { sum } from "./statistics.ts";

/** Linux counts processor time in hundredths of a second. */
const TICK_US = 10_000;

/** The processor time of a process, in microseconds. */
export function processUs(pid: number): number {
  return sum(timesUs(pid).slice(0, 2));
}

/** The processor time of all running and ended descendants of a process, in microseconds. */
export function descendantsUs(pid: number): number {
  const children = read(pid, `task/${pid}/children`).split(" ").filter(Boolean).map(Number);
  return sum(timesUs(pid).slice(2)) + sum(children.map((child) => processUs(child) + descendantsUs(child)));
}

export function peakRssMb(pid: number): number {
  return Number(/^VmHWM:\s+(\d+)/m.exec(read(pid, "status"))?.[1] ?? 0) / 1_024;
}

/** A letter, such as `T` for a stopped process. The string is empty if the process does not exist. */
export function processState(pid: number): string {
  return statOf(pid)[0] ?? "";
}

/** User and system time of the process, and then of its ended children. */
function timesUs(pid: number): number[] {
  return statOf(pid)
    .slice(11, 15)
    .map((ticks) => Number(ticks) * TICK_US);
}

/** The fields after the name, which may itself contain spaces. */
function statOf(pid: number): string[] {
  return read(pid, "stat").split(") ").at(-1)?.split(" ") ?? [];
}

function read(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "utf8");
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (process.platform === "linux" && (code === "ENOENT" || code === "ESRCH")) return "";
    throw error;
  }
}
