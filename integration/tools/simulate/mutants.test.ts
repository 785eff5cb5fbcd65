import { spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, it, onTestFinished } from "vitest";
import { withBundle } from "./lib/bundle.ts";
import { MUTANTS } from "./mutants/mutants.ts";
import { runMutant, runOriginal, TIMEOUT_MS } from "./mutants/run-mutant.ts";

/** Every fault is detected by a seed up to this one, and most by one of the first few. */
const LAST_SEED = 400;

describe("the simulation", { timeout: TIMEOUT_MS + 30_000 }, () => {
  it("reports no violation in the unchanged code", async () => {
    expect(await runOriginal(40, false)).toEqual({});
  });

  it.each(MUTANTS)("detects a fault ($fault) by its invariant: $invariant", async (mutant) => {
    expect(await runMutant(mutant, LAST_SEED)).toMatchObject({ invariant: mutant.invariant });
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
