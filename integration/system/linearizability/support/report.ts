import { randomInt } from "node:crypto";
import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "vitest";
import { hasWritten, isRead, typeOf } from "./protocol.ts";
import type { TrialResult } from "./trial.ts";

/** Bypasses the reporter, which hides the console of a test that passes. */
const print = (text: string) => void process.stdout.write(`${text}\n`);

/** Prints and returns `ROLLCALL_SEED`, or a random seed. It decides faults and calls, but not their timing. */
export function chooseSeed(): string {
  const seed = process.env.ROLLCALL_SEED ?? String(randomInt(1_000_000));
  print(`Linearizability: ROLLCALL_SEED=${seed}`);
  return seed;
}

/** Prints one summary of these trials. */
export function printSummary(title: string, trials: readonly TrialResult[]): void {
  const sum = <T>(items: readonly T[], count: (item: T) => number) => items.reduce((all, item) => all + count(item), 0);
  const [rounds, calls] = [trials.flatMap(({ rounds }) => rounds), trials.flatMap(({ calls }) => calls)];
  const histories = trials.flatMap(({ histories }) => histories);
  const open = histories.map(({ operations }) => operations.filter(({ response }) => response === undefined).length);
  const reads = calls.filter((call) => isRead(call) && call.response !== undefined);
  const failures = Map.groupBy(
    calls.flatMap(({ failure }) => failure ?? []),
    ({ code }) => code,
  );
  const ofEach = (describe: (trial: TrialResult) => string | number) =>
    trials.map((trial) => `${trial.strategy} ${describe(trial)}`).join(", ");
  const lines = [
    `${title}: ${rounds.length} rounds, ${histories.length} keys, ${sum(histories, (each) => each.operations.length)} operations, ` +
      `${sum(trials, (each) => each.violations.refused.length)} refused, ${sum(trials, (each) => each.violations.undecided.length)} undecided`,
    `rounds: ${ofEach((each) => each.rounds.length)}; ${rounds.filter(({ wasSplit }) => wasSplit).length} with two clusters`,
    `confirmed: ${reads.length} reads, ${calls.filter(hasWritten).length} writes`,
    `of those during faults: ${sum(rounds, (each) => each.readsInFault)} reads, ${sum(rounds, (each) => each.writesInFault)} writes`,
    `wallets: ${calls.filter((call) => typeOf(call.key) === "wallet" && hasWritten(call)).length} payments, ` +
      `${sum(trials, (each) => each.pages)} pages checked`,
    `lost writes: ${sum(trials, (each) => each.violations.lostWrites.length)}`,
    `open-ended operations: ${sum(open, (count) => count)}, at most ${Math.max(0, ...open)} for one key`,
    `failed calls: ${[...failures].map(([code, { length }]) => `${length} ${code}`).join(", ") || "none"}`,
    `longest recovery: ${ofEach((each) => `${Math.max(0, ...each.rounds.map(({ recoveryMs }) => recoveryMs))} ms`)}`,
    `${sum(trials, (each) => each.firedAlarms)} alarms fired, ${sum(trials, (each) => each.jobRuns)} runs of jobs, ` +
      `${sum(trials, (each) => each.processes)} processes`,
  ];
  print(lines.join("\n  "));
}

/** Fails if a trial has a violation. Its log, its calls and the histories that did not pass are then kept in a folder. */
export async function expectNoViolations(trials: readonly TrialResult[]): Promise<void> {
  const found: Record<string, readonly string[]> = {};
  for (const trial of trials) {
    const violations = Object.entries(trial.violations).filter(([, cases]) => cases.length > 0);
    if (violations.length === 0) continue;
    for (const [kind, cases] of violations) found[`${trial.strategy}: ${kind}`] = cases;
    console.log(trial.log.join("\n"));
    for (const { key, operations, stuckAt } of trial.histories) {
      if (stuckAt !== undefined)
        console.log(`No linearization of ${key} explains ${JSON.stringify(operations[stuckAt])}`);
    }
    print(`The log and the histories of the trial with the strategy ${trial.strategy} are in ${await keep(trial)}`);
  }
  expect(found).toEqual({});
}

/** @returns a new folder in `ROLLCALL_TRIAL_OUTPUT`, or in the temporary folder */
async function keep({ calls, histories, log, strategy }: TrialResult): Promise<string> {
  const parent = process.env.ROLLCALL_TRIAL_OUTPUT ?? tmpdir();
  await mkdir(parent, { recursive: true });
  const folder = await mkdtemp(join(parent, `linearizability-${strategy}-`));
  const asLines = (items: readonly object[]) => items.map((item) => JSON.stringify(item));
  await writeFile(join(folder, "nodes.log"), log.join("\n"));
  await writeFile(join(folder, "calls.jsonl"), asLines(calls).join("\n"));
  for (const { key, model, operations } of histories.filter(({ result }) => result !== "linearizable")) {
    // The checker accepts this file as its input.
    const json = `[{"key":"${key}","model":"${model}","operations":[\n${asLines(operations).join(",\n")}\n]}]\n`;
    await writeFile(join(folder, `${key}.json`), json);
  }
  return folder;
}
