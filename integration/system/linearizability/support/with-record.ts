import { expect } from "vitest";
import { expectNoViolations, printSummary } from "./report.ts";
import { runTrial, type Tools, type TrialOptions } from "./trial.ts";

/** Runs a trial of nodes with a backend. Also fails if the record did not decide throughout, or if two clusters ran. */
export async function expectLinearizableWithRecord(
  tools: Tools,
  options: Omit<TrialOptions, "strategy">,
): Promise<void> {
  const trial = await runTrial(tools, { ...options, strategy: "record" });
  printSummary("Linearizability with a backend", [trial]);
  await expectNoViolations([trial]);
  expect(trial.arbiters).toEqual(["record"]);
  expect(trial.rounds.filter(({ wasSplit }) => wasSplit)).toEqual([]);
  expect(trial.firedAlarms).toBeGreaterThan(0);
}
