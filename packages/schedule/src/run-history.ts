import { describeThrown, withoutSecrets } from "@rollcall/core/internal";
import type { RunOutcome, RunResult } from "./progress.js";

/** All members receive the error with each run. */
const MAX_ERROR_LENGTH = 300;
/** No process starts, takes the job and ends within this time, in milliseconds. */
const SAME_CRASH_MS = 100;

/** How the runs of a job have ended: the last one on any node, and the totals of this node. */
export class RunHistory {
  readonly totals: Record<RunOutcome, number> = { succeeded: 0, failed: 0, lost: 0 };
  last: RunResult | undefined;

  /** A run has ended on this node, or this node has found that one was lost. */
  record(outcome: RunOutcome, endedAt: number, thrown?: unknown): void {
    const { number = 0, failures = 0 } = this.last ?? {};
    this.totals[outcome]++;
    this.last = {
      number: number + 1,
      outcome,
      endedAt,
      failures: outcome === "succeeded" ? 0 : failures + 1,
      ...(outcome === "failed" && { error: describeError(thrown) }),
    };
  }

  /** The node of a run is gone. Runs that are lost together count as one crash. */
  crashed(now: number): void {
    const { endedAt = 0, lostAgain = 0, outcome } = this.last ?? {};
    const again = outcome === "lost" ? lostAgain + Number(now - endedAt > SAME_CRASH_MS) : 0;
    this.record("lost", now);
    if (again > 0) this.last = { ...(this.last as RunResult), lostAgain: again };
  }

  /**
   * Takes the result that another node reports, unless it is outdated.
   *
   * @param isAhead whether that node has come further in the schedule. Its result then counts whatever its number is
   */
  learn(result: RunResult | undefined, isAhead: boolean): void {
    const known = this.last;
    if (result !== undefined && result.number === known?.number) this.last = { ...known, ...result };
    else if (isAhead || (result?.number ?? 0) > (known?.number ?? 0)) this.last = result;
  }
}

/** The message, without secrets and of limited length. */
export function describeError(thrown: unknown): string {
  const text = withoutSecrets(describeThrown(thrown));
  return (
    text.length > MAX_ERROR_LENGTH ? `${text.slice(0, MAX_ERROR_LENGTH).replace(/\p{Surrogate}$/u, "")}…` : text
  ).replace(/\p{Surrogate}/gu, "\ufffd");
}
