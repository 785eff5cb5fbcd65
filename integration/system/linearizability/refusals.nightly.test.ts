import { expect, it } from "vitest";
import type { Fault } from "./support/faults.ts";
import { chooseSeed, printSummary } from "./support/report.ts";
import { findTools, runTrial, type Tools } from "./support/trial.ts";

const tools = await findTools();

const FAULTS: Fault[] = [{ kind: "kill", victims: [1, 2, 3], ms: 100 }];

it.skipIf(!tools)(
  "if the store drops writes, Porcupine refuses histories of each model, and the audit finds lost writes",
  { timeout: 360_000 },
  async ({ signal }) => {
    const options = { strategy: "default", seed: chooseSeed(), faults: FAULTS, dropsWrites: true, signal } as const;
    const trial = await runTrial(tools as Tools, options);
    printSummary("With a broken store", [trial]);
    const models = trial.histories.filter(({ result }) => result === "refused").map(({ model }) => model);
    expect(new Set(models)).toEqual(new Set(["register", "list", "account"]));
    expect(trial.violations.lostWrites).not.toEqual([]);
  },
);
