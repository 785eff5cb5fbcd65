import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { withBundle } from "./lib/bundle.ts";
import { MUTANTS } from "./mutants/mutants.ts";
import { runMutant, TIMEOUT_MS } from "./mutants/run-mutant.ts";

/** Every fault is detected by a seed up to this one, and most by one of the first few. */
const LAST_SEED = 400;

/** The seed that has detected each fault last time runs first. A run outside CI updates the file: commit it. */
const KNOWN_SEEDS = new URL("mutants/known-seeds.json", import.meta.url);
const knownSeeds: Record<string, number | undefined> = JSON.parse(readFileSync(KNOWN_SEEDS, "utf8"));

describe("the simulation", { timeout: TIMEOUT_MS + 30_000 }, () => {
  it.each(MUTANTS)("detects a fault ($fault) by its invariant: $invariant", async (mutant) => {
    const finding = await runMutant(mutant, LAST_SEED, knownSeeds[mutant.fault]);
    expect(finding).toMatchObject({ invariant: mutant.invariant });
    knownSeeds[mutant.fault] = finding.seed;
  });

  afterAll(() => {
    if (process.env.CI) return;
    const late = MUTANTS.map(({ fault }) => [fault, knownSeeds[fault] ?? 1] as const).filter(([, seed]) => seed > 1);
    writeFileSync(KNOWN_SEEDS, `${JSON.stringify(Object.fromEntries(late.sort()), undefined, 2)}\n`);
  });
});

it("ends a mutant runner when its parent process is killed", async () => {
  await withBundle("mutant-runner", [], async (program) => {
    const runner = spawn(process.execPath, [program, JSON.stringify({ lastSeed: 1_000_000_000 })], {
      stdio: ["pipe", "ignore", "inherit"],
    });
    onTestFinished(() => void runner.kill("SIGKILL"));
    await once(runner, "spawn");
    runner.stdin.destroy();
    expect(await once(runner, "exit")).toEqual([1, null]);
  });
});
