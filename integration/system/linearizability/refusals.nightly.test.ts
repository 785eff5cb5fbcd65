import { describe, expect, it } from "vitest";
import { THIRD_RELEASE } from "../../released/releases.ts";
import { findRelease } from "../../released/support/released-packages.ts";
import type { Fault } from "./support/faults.ts";
import { chooseSeed, printSummary } from "./support/report.ts";
import { findTools, runTrial, type Tools, type TrialOptions } from "./support/trial.ts";

const tools = await findTools();
const release = await findRelease(THIRD_RELEASE);

const PARTITIONS = [1, 2, 3].map((machine): Fault => ({ kind: "partition", victims: [machine], ms: 10_000 }));

/** In this release, both sides of a partition run an instance of a key, and each responds to reads from its memory. */
function runRelease(options: Pick<TrialOptions, "faults" | "ignoresVersions" | "signal">) {
  return runTrial(tools as Tools, { strategy: "default", seed: chooseSeed(), packages: release.folder, ...options });
}

describe.skipIf(!tools)(`in partitions of nodes of release ${THIRD_RELEASE}`, { timeout: 360_000 }, () => {
  it("Porcupine refuses histories of each model, although no write is lost", async ({ signal }) => {
    const trial = await runRelease({ faults: PARTITIONS, signal });
    printSummary(`Release ${THIRD_RELEASE}`, [trial]);
    const models = trial.histories.filter(({ result }) => result === "refused").map(({ model }) => model);
    expect(new Set(models)).toEqual(new Set(["register", "list", "account"]));
    expect(trial.violations).toMatchObject({ undecided: [], stalled: [], lostWrites: [], doubleWrites: [] });
  });

  it("the audit finds lost writes if the store ignores versions", async ({ signal }) => {
    const trial = await runRelease({ faults: PARTITIONS.slice(0, 1), ignoresVersions: true, signal });
    printSummary(`Release ${THIRD_RELEASE} with a broken store`, [trial]);
    expect(trial.violations.lostWrites).not.toEqual([]);
  });
});
