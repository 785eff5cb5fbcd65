import type { Program } from "../../../harness/servers/find-program.ts";
import { run } from "../../../harness/servers/run.ts";
import type { Request, Result } from "./protocol.ts";

/** For each history, in milliseconds. Most take a millisecond. */
const TIMEOUT_MS = 60_000;

export interface Operation {
  readonly method: Exclude<Request["method"], "transfer">;
  readonly value?: string;
  readonly expected?: string;
  readonly amount?: number;
  readonly calledAt: number;
  /** Without one, the operation takes effect at any time after its call, or never. */
  readonly response?: (Omit<Result, "received"> & { readonly at: number }) | undefined;
}

/** The operations on one key, in any order. */
export interface History {
  readonly key: string;
  readonly model: "register" | "list" | "account";
  readonly operations: readonly Operation[];
}

export interface Verdict {
  readonly key: string;
  readonly result: "linearizable" | "refused" | "timeout";
  /** For a refused history, the index of the first response that the longest linearization does not explain. */
  readonly stuckAt?: number;
}

/** Runs Porcupine. @returns the verdicts in the order of the histories */
export async function check(
  porcupine: Program,
  histories: readonly History[],
  timeoutMs = TIMEOUT_MS,
): Promise<Verdict[]> {
  return JSON.parse(await run([porcupine.path, `-timeout=${timeoutMs}ms`], { input: JSON.stringify(histories) }));
}
