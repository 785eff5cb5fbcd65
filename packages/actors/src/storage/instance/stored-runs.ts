/**
 * Counts the attempts to run a worker in the worker's own record. So a worker that crashes its process backs off even
 * if no host has survived to remember the crash.
 */
import { wallTime } from "@rollcall/core/internal";
import { type ActorRuntimeContext, type Attempts, begunAttempt } from "../../kernel/index.js";
import type { OutputGate } from "../gate/output-gate.js";

/**
 * Returns the stored attempts of a worker, which decide its backoff after a crash. Undefined unless its last run was
 * counted after a crash, and has not ended.
 */
export function interruptedRuns({ contents }: OutputGate): Attempts | undefined {
  return contents.run;
}

/** Counts an attempt in the worker's record before the worker runs. Resolves when the count is durable. */
export function beginRun(gate: OutputGate, node: Pick<ActorRuntimeContext, "clock" | "random">): Promise<void> {
  gate.amend(() => {
    gate.contents.run = begunAttempt(
      gate.contents.run ?? { failures: 0, nextAt: 0 },
      wallTime(node.clock),
      node.random,
    );
  });
  return gate.durable();
}

/**
 * Deletes the stored attempts of a worker. Called once its run has ended without a crash of the process, or has lasted
 * long enough to count as healthy.
 */
export function forgetRuns(gate: OutputGate): void {
  if (gate.contents.run === undefined || gate.failure !== undefined) return;
  gate.amend(() => {
    gate.contents.run = undefined;
  });
}
