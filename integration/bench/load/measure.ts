import { monitorEventLoopDelay } from "node:perf_hooks";
import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { verdicts } from "../lib/verdicts.ts";
import { startGroup } from "./group.ts";
import type { Scenario } from "./scenarios.ts";

/** This process is idle during the measurements. If it stands still for longer, the cause is outside the benchmark. */
const PAUSE_MS = 1_000;

/** Measures the floor and Rollcall in turn, and prints a table. */
export async function measure(scenario: Scenario, slack: number): Promise<void> {
  const { name, rounds, leastShare } = scenario;
  await using processes = new Processes();
  const floor = await startGroup(processes, "floor", scenario);
  const rollcall = await startGroup(processes, "rollcall", scenario);
  const delay = monitorEventLoopDelay();
  delay.enable();
  const measured = await inTurns({ floor, rollcall }, rounds, (group, round) => {
    progress(`${name}: round ${round + 1} of ${rounds}, ${group.kind}`);
    return group.measure();
  });
  const losses = await rollcall.losses();
  progress("");
  const pausedMs = delay.max / 1_000_000;
  delay.disable();

  const share = (kind: string) => measured.ratio(kind, "floor", "rate");
  const failuresOf = (kind: string) => measured.rows(kind).flatMap((row) => row.failures);
  measured.print(name, {
    "calls/s": "rate",
    "of the floor": share,
    "p50 ms": "medianMs",
    "p99 ms": "p99Ms",
    "worst ms": (kind) => Math.max(...measured.values(kind, "worstMs")),
    failed: (kind) => failuresOf(kind).reduce((sum, [, count]) => sum + count, 0),
    "longest block ms": (kind) => Math.max(...measured.values(kind, "longestBlockMs")),
  });
  if (pausedMs > PAUSE_MS) {
    const seconds = (pausedMs / 1_000).toFixed(1);
    console.log(`  The machine paused the benchmark itself for ${seconds} s. Repeat the measurement.`);
  }

  const failures = failuresOf("rollcall").map(([why, count]) => `${count} × ${why}`);
  verdicts.isSo(`all calls were answered${listed(failures)}`, failures.length === 0);
  verdicts.isSo(`all members stayed reachable${listed(losses)}`, losses.length === 0);
  verdicts.atLeast("rate", share("rollcall"), leastShare * slack, " × the floor");
}

function listed(problems: readonly string[]): string {
  return problems.length === 0 ? "" : `: ${problems.join(", ")}`;
}

/** Replaces the last line of a terminal. In a log, the tables show the progress. */
function progress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\x1b[K${text}`);
}
