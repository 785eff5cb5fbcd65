import { spawn } from "node:child_process";
import { systemClock, type Timer } from "@rollcall/core";
import type { CompleteOptions } from "./options.js";

/** How a program has ended. */
export interface Run {
  readonly stdout: Buffer;
  /** Its beginning and its end, if it is long. */
  readonly stderr: string;
  /** `exited`: with code 0. */
  readonly outcome: "exited" | "failed" | "late" | "too-large" | "aborted";
  /** The exit code, or the signal that ended the program. */
  readonly status: number | string | null;
}

/** How much of the beginning and of the end of the error output is kept, in characters. */
const STDERR_KEPT = 1_000;
/** How long the error output may stay open after the end. A daemon of the program, such as ssh's, can inherit it. */
const STDERR_MS = 200;

/** Ends the programs that are running. */
const running = new Set<() => void>();
const killAll = () => {
  for (const kill of running) kill();
};

/**
 * Runs a program in a process group of its own, and resolves when it has ended and the group has been killed.
 *
 * @throws the error of Node.js if the program cannot be started
 */
export function run(options: CompleteOptions, signal: AbortSignal): Promise<Run> {
  const { clock = systemClock, command, cwd, env, maxBytes, timeoutMs } = options;
  const [program = "", ...args] = command;
  const hasGroups = process.platform !== "win32";
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    // Without a terminal and without input, a program that asks for a password fails instead of waiting.
    const child = spawn(program, args, {
      cwd,
      env: { ...process.env, ...env },
      stdio: ["ignore", "pipe", "pipe"],
      detached: hasGroups,
      windowsHide: true,
    });
    child.on("error", reject);
    const { pid } = child;
    if (pid === undefined) return;

    const chunks: Buffer[] = [];
    let [bytes, stderr] = [0, ""];
    let outcome: Run["outcome"] | undefined;
    let lingering: Timer | undefined;
    const kill = () => {
      try {
        if (hasGroups) process.kill(-pid, "SIGKILL");
        else child.kill();
      } catch {
        // The group has ended, or belongs to another user. In that case, the lookup still ends with its timeout.
      }
    };
    const stop = (why?: Run["outcome"]) => {
      outcome ??= why;
      kill();
      child.stdout.destroy();
      child.stderr.destroy();
    };
    const abort = () => stop("aborted");
    const late = clock.schedule(timeoutMs, () => stop("late"));
    signal.addEventListener("abort", abort);
    if (running.size === 0) process.on("exit", killAll);
    running.add(kill);

    child.stdout.on("data", (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > maxBytes) stop("too-large");
      else chunks.push(chunk);
    });
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      stderr += text;
      if (stderr.length > 2 * STDERR_KEPT) stderr = `${stderr.slice(0, STDERR_KEPT)}…${stderr.slice(1 - STDERR_KEPT)}`;
    });
    // As in a shell, the output is complete when it is closed: a process in the background can still add to it.
    const linger = () => {
      const hasExited = child.exitCode !== null || child.signalCode !== null;
      const isOver = hasExited && (child.stdout.readableEnded || child.exitCode !== 0);
      if (isOver) lingering ??= systemClock.schedule(STDERR_MS, stop);
    };
    child.on("exit", linger).stdout.on("end", linger);
    child.on("close", (code, killedBy) => {
      kill();
      late.cancel();
      lingering?.cancel();
      signal.removeEventListener("abort", abort);
      running.delete(kill);
      if (running.size === 0) process.off("exit", killAll);
      outcome ??= code === 0 ? "exited" : "failed";
      resolve({ stdout: Buffer.concat(chunks), stderr, outcome, status: code ?? killedBy });
    });
  });
}
