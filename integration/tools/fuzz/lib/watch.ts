import { Worker } from "node:worker_threads";
import { SharedState } from "./shared-state.ts";
import type { Assignment, Result } from "./work.ts";

const LOOK_EVERY_MS = 250;
const HANGS_AFTER_MS = 30_000;
/** How long an interrupted search may take to finish. */
const GRACE_MS = 3_000;
/** The memory limit of the thread, in megabytes. Inputs have at most 8 KiB. */
const MOST_MEMORY_MB = 1_024;

export interface WatchOptions extends Omit<Assignment, "state"> {
  /** When to stop, in milliseconds; undefined to run until `runs` inputs are done. */
  readonly forMs: number | undefined;
  /**
   * An input that takes longer counts as a hang, in milliseconds. The default of 30 000 is long enough for a busy
   * machine.
   */
  readonly hangsAfterMs?: number;
  /** Stops the search early; it still returns its results. */
  readonly signal: AbortSignal;
  /** Called four times a second. */
  readonly onLook: (runs: number, kept: number, ms: number) => void;
}

/**
 * Runs a bundled search in a worker thread, and stops it in time. If the thread hangs, exits or runs out of memory,
 * the current input is a finding.
 */
export function watch(program: string, options: WatchOptions): Promise<Result> {
  const { forMs, hangsAfterMs = HANGS_AFTER_MS, signal, onLook, ...assignment } = options;
  const state = new SharedState();
  const begun = performance.now();
  const worker = new Worker(program, {
    workerData: { ...assignment, state: state.buffer } satisfies Assignment,
    resourceLimits: { maxOldGenerationSizeMb: MOST_MEMORY_MB },
  });
  let resolve: (result: Result) => void = () => {};
  const promise = new Promise<Result>((settle) => {
    resolve = settle;
  });
  const give = (finding?: Result["finding"]) => {
    const { runs } = state;
    resolve({ runs, slowestMs: 0, outcomes: new Map(), covered: [], kept: [], ...(finding && { finding }) });
  };
  const broken = (error: string) => give({ input: state.input, error });
  let last = { runs: 0, at: begun };
  let stoppedAt: number | undefined;
  const look = setInterval(() => {
    const now = performance.now();
    const { runs } = state;
    onLook(runs, state.kept, now - begun);
    if (runs !== last.runs) last = { runs, at: now };
    else if (runs > 0 && now - last.at > hangsAfterMs)
      broken(`The input is still running after ${hangsAfterMs / 1_000} s.`);
    if (forMs !== undefined && now - begun >= forMs) state.stop();
    if (signal.aborted) stoppedAt ??= now;
    if (stoppedAt !== undefined && now - stoppedAt > GRACE_MS) give();
  }, LOOK_EVERY_MS);
  const stop = () => state.stop();
  signal.addEventListener("abort", stop);
  worker.on("message", resolve);
  worker.on("error", (error: Error) => broken(error.stack ?? String(error)));
  worker.on("exit", (code) => broken(`The thread ended with code ${code}.`));
  // biome-ignore lint/nursery/noMisusedPromises: `finally` waits for the promise that its callback returns
  return promise.finally(async () => {
    clearInterval(look);
    signal.removeEventListener("abort", stop);
    await worker.terminate();
  });
}
