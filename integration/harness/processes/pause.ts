import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { IN_TIME_MS, WaitTimeoutError } from "../timeouts.ts";

/** The states of a thread that is stopped, or has ended. See ps(1). */
const SILENT = /^[TtZX]/;

/**
 * Pauses a process with SIGSTOP, and returns when all its threads have stopped. SIGCONT resumes it.
 *
 * Sending the signal is not enough. One thread receives it when it next runs, and only then stops the others. Until
 * that time a server still responds, which on a busy machine can be long enough for a whole request.
 *
 * The wait blocks, so that no timer or request of the test runs between the signal and the stop.
 *
 * @throws WaitTimeoutError if a thread keeps running
 */
export function pauseProcess(pid: number): void {
  process.kill(pid, "SIGSTOP");
  const deadline = performance.now() + IN_TIME_MS;
  while (!threadStates(pid).every((state) => SILENT.test(state))) {
    if (performance.now() > deadline) {
      throw new WaitTimeoutError(`Process ${pid} has not stopped. Its threads have the states ${threadStates(pid)}.`);
    }
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
  }
}

/** Empty if the process has ended. Systems other than Linux report one state for the whole process. */
function threadStates(pid: number): string[] {
  if (process.platform !== "linux") {
    return spawnSync("ps", ["-o", "state=", "-p", String(pid)], { encoding: "utf8" }).stdout.match(/\S+/g) ?? [];
  }
  return globSync(`/proc/${pid}/task/*/status`).flatMap((file) => {
    try {
      return /^State:\s+(\S)/m.exec(readFileSync(file, "utf8"))?.[1] ?? [];
    } catch (error) {
      const hasEnded = ["ENOENT", "ESRCH"].includes(String((error as NodeJS.ErrnoException).code));
      if (hasEnded) return [];
      throw error;
    }
  });
}
